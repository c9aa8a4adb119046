package failover_test

import (
	"time"

	"github.com/sessnode/sessnode/replica"
)

// checks is the state that the invariants are checked against after each step.
type checks struct {
	// strict is set while there is no partition and all nodes agree on the claims. Then at most one node serves a slot at a
	// time, nothing acknowledged is missing, and timestamps rise.
	strict    bool
	samples   int // taken so far
	copiesMin int // of every new claim; zero: any number

	// By slot.
	served  []servedBy
	terms   map[term]time.Duration // when each was first seen to serve
	highest []replica.Claim        // known to any live node
	lost    []bool                 // all replicas were gone at some time, which excuses missing sessions
	lostAt  [][]time.Duration      // when a dying node may have taken the only copy of something along
	entries []lastEntry
	crashed map[uint32]bool // under the guard policy: it was opened without a running replica

	known   map[replica.Boot][]replica.Claim // by incarnation and slot
	effects map[replica.RequestID]effect
	deduped int                    // commits answered from a remembered request
	ended   map[replica.Key]uint64 // acknowledged logouts, with the log position from which a replica knows them
	idle    map[replica.Key]*idleSession

	mostVotersEnded bool // more than half of a roster had crashed or left when it was replaced

	conflicts []replica.Conflict // reported by nodes, in order
	excuses   excuseCounts
}

// term is the time in which a node leads a slot under one claim.
type term struct {
	slot    uint32
	primary replica.Boot
	epoch   uint64
}

// servedBy is the highest claim under which a slot was served, and the node that served it.
type servedBy struct {
	claim replica.Claim
	by    *simNode
}

// effect is the first acknowledgement of a request.
type effect struct {
	stamp replica.Stamp
	at    time.Duration
}

func newChecks(slots int) checks {
	return checks{
		strict: true, served: make([]servedBy, slots), terms: map[term]time.Duration{}, known: map[replica.Boot][]replica.Claim{},
		highest: make([]replica.Claim, slots), lost: make([]bool, slots), lostAt: make([][]time.Duration, slots), entries: make([]lastEntry, slots),
		crashed: map[uint32]bool{}, effects: map[replica.RequestID]effect{}, ended: map[replica.Key]uint64{}, idle: map[replica.Key]*idleSession{},
		excuses: excuseCounts{},
	}
}

// intact reports whether a slot must still hold everything that was acknowledged.
func (c *checks) intact(slot uint32) bool { return c.strict && !c.lost[slot] }
