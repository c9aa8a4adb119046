package replica

import (
	"cmp"
	"fmt"
	"time"

	"github.com/sessnode/sessnode/internal/offheap"
)

// Memory accounts for what all slots of a node hold, in bytes, and says when that is too much. It estimates the memory in
// use, see [Slot.Memory]; the process takes more, because the garbage collector needs room. Memory has the same owner
// as the slots.
type Memory struct {
	// From Soft on, the node takes in no more copies of slots; from Hard on, nothing may grow. Zero: no such limit.
	Soft, Hard int
	Cooling
	// KeepDeletedUntil is the Instant.Mono until which a missing member may return with old copies of deleted Redis keys.
	KeepDeletedUntil time.Duration

	coolAfter time.Duration // how long sessions have rested that become cold; see Age
	agedAt    time.Duration // Instant.Mono
	cooledAt  time.Duration // Instant.Mono when the last session became cold

	sessionBytes int // sessions as if packed, and tombstones; always exact
	otherBytes   int // everything else, as of the last Count

	arena *offheap.Arena // has the unused sessions of all slots
}

// Estimated sizes in bytes, contents not included.
const (
	recordBytes   = 185 // a packed record, with its entries in the indexes and the heap
	attrBytes     = 8
	unpackedBytes = 450 // what an unpacked record takes more
	requestBytes  = 144 // a remembered request, with its entries in the index and its batch
	logEntryBytes = 512 // an entry of a tail, beside what Entry.size counts
)

// sharedArena returns the arena for a new slot. Without accounting each slot has its own.
func (m *Memory) sharedArena() *offheap.Arena {
	if m == nil {
		return offheap.New()
	}
	if m.arena == nil {
		m.arena = offheap.New()
	}
	return m.arena
}

// Used returns the bytes in use.
func (m *Memory) Used() int { return m.sessionBytes + m.otherBytes }

// Count sets what is only counted from time to time: the sum of what [Slot.Memory] returns as rest.
func (m *Memory) Count(rest int) { m.otherBytes = rest }

// Cooling says when the values of sessions stay in the node's store alone.
type Cooling struct {
	From  int           // bytes in use; zero: never
	After time.Duration // least time without use; default 1 s
	Least int           // bytes of values that make it worth while; default 64
}

// The time after which sessions become cold halves while memory is short, and doubles once it is not.
const (
	coolAfterMax = time.Minute
	ageEvery     = 500 * time.Millisecond
)

// Age adapts how long sessions rest before they become cold. Call it at each tick.
func (m *Memory) Age(now Instant) {
	if now.Mono-m.agedAt < ageEvery {
		return
	}
	m.agedAt = now.Mono
	least := cmp.Or(m.After, time.Second)
	if m.cools() {
		m.coolAfter = max(m.coolAfter/2, least)
	} else {
		m.coolAfter = min(max(2*m.coolAfter, least), coolAfterMax)
	}
}

// cools reports whether sessions become cold.
func (m *Memory) cools() bool { return m.From > 0 && m.Used() >= m.From }

// coolsSoon reports whether they may do so soon.
func (m *Memory) coolsSoon() bool { return m.From > 0 && m.Used() >= m.From/2 }

// Short reports whether the node should not take in what other nodes can hold.
func (m *Memory) Short() bool { return m.Soft > 0 && m.Used() >= m.Soft }

// Ample reports whether so much is free that packing sessions may wait. Memory without a limit is ample.
func (m *Memory) Ample() bool { return m == nil || m.Hard == 0 || m.Used() < m.Hard/2 }

// MakesRoom reports whether sessions become cold when memory is short.
func (m *Memory) MakesRoom() bool { return m.From > 0 }

// isFull reports whether nothing may grow. A nil Memory is never full.
func (m *Memory) isFull() bool { return m != nil && m.Hard > 0 && m.Used() >= m.Hard }

// makesRoomFor is how long after a session became cold others are expected to.
const makesRoomFor = 5 * time.Second

// refusal returns the error for a commit that would make memory grow.
func (m *Memory) refusal() error {
	if m.cools() && m.cooledAt > 0 && m.agedAt-m.cooledAt < makesRoomFor {
		return fmt.Errorf("%w: memory is full until more sessions are on the disc alone", ErrOverloaded)
	}
	return fmt.Errorf("%w: sessions take %d MiB of the %d MiB that they may: let sessions end, raise -memory, or add a node",
		ErrOverCapacity, m.Used()>>20, m.Hard>>20)
}

// slotUsage is what the sessions of one slot take on this node.
type slotUsage struct {
	sizeBytes int               // of records and tombstones, as Memory counts them
	live      usage             // live sessions and the bytes of their attributes
	byApp     map[string]*usage // of applications with a quota
}

// Memory returns the bytes that the slot takes on this node. records is for sessions, as if all were packed, and
// tombstones; rest is for what unpacked sessions take more, remembered requests and the tail of the log.
func (s *Slot) Memory() (records, rest int) {
	return s.usage.sizeBytes, len(s.upkeep.unpacked)*unpackedBytes + s.requests.byID.len()*requestBytes + s.requests.overwrittenBytes +
		s.tail.sizeBytes + len(s.tail.items)*logEntryBytes
}

// Sessions returns the number of live sessions, by their newest versions, and the bytes of their attributes. It visits
// none of them.
func (s *Slot) Sessions() (sessions, bytes int) { return s.usage.live.sessions, s.usage.live.bytes }

// charge updates the usage to the newest version of a record, and must follow every change of that. Versions that are
// still pending count with the tail.
func (s *Slot) charge(r *record) {
	now := usage{}
	if live(r.newest) {
		_, attrsBytes := r.newest.Live()
		now = usage{1, attrsBytes}
	}
	s.recharge(r, r.newest.sizeBytes(), now)
	r.attrsBytes = uint32(now.bytes)
}

// recharge replaces what a record counts for: its size and, if it lives, the session with its attributes. Every change comes here.
func (s *Slot) recharge(r *record, sizeBytes int, now usage) {
	s.digested = digested{}
	before := r.counted()
	grown := sizeBytes - r.sizeBytes()
	if r.chargedBytes = int32(sizeBytes); now.sessions > 0 {
		r.chargedBytes = -r.chargedBytes
	}
	s.usage.sizeBytes += grown
	s.usage.live.add(usage{now.sessions - before.sessions, now.bytes - before.bytes})
	if s.cfg.Quotas != nil {
		s.chargeApp(r.key().App, usage{now.sessions - before.sessions, grown})
	}
	if s.cfg.Memory != nil {
		s.cfg.Memory.sessionBytes += grown
	}
}

// sizeBytes returns what a record counts for in slotUsage.sizeBytes.
func (r *record) sizeBytes() int { return int(max(r.chargedBytes, -r.chargedBytes)) }

// counted returns what a record counts for in slotUsage.live.
func (r *record) counted() usage {
	switch {
	case r.chargedBytes >= 0:
		return usage{}
	case r.versions != nil:
		return usage{1, int(r.attrsBytes)}
	}
	_, attrsBytes := r.view().Live()
	return usage{1, attrsBytes}
}

// releaseMemory frees the sessions of a slot that is dropped, and removes it from the accounting.
func (s *Slot) releaseMemory() {
	s.records.table.release()
	if s.cfg.Memory != nil {
		s.cfg.Memory.sessionBytes -= s.usage.sizeBytes
	}
}

// sizeBytes returns what the record of a version takes in memory.
func (s *Session) sizeBytes() int {
	return recordBytes + len(s.Key.App) + len(s.Key.ID) + s.attrsSizeBytes()
}

// attrsSizeBytes returns what the attributes of a version take in memory.
func (s *Session) attrsSizeBytes() int {
	if s == nil {
		return 0
	}
	n := s.counts()
	return attrBytes*len(s.Attrs) + int(n.liveBytes-n.coldBytes) + int(n.deadBytes)
}

// checkMemory refuses what grows while memory is full: new sessions and ids, sessions that get larger, and logouts of
// unknown sessions, which would have to be remembered.
func (s *Slot) checkMemory(grows bool) error {
	if m := s.cfg.Memory; grows && m.isFull() {
		return m.refusal()
	}
	return nil
}
