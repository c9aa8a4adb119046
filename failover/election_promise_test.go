package failover

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sessnode/sessnode/replica"
)

// A claim of the old primary that arrives late, after the slot was promised to another node, gets it no lease: the other one may serve by then.
func TestLateClaimDoesNotEndAPromise(t *testing.T) {
	self, old, candidate := replica.Member{Boot: 1, Name: "a"}, replica.Member{Boot: 2, Name: "b"}, replica.Member{Boot: 3, Name: "c"}
	var now replica.Instant
	c := New(Config{Self: self, Slots: 1, Backups: 1, Random: rand.New(rand.NewPCG(1, 1))}, now)
	c.Belong(now, 1)
	c.SetMembers(now, []replica.Member{self, old, candidate})
	receive := func(from replica.Boot, m replica.Message) replica.Message {
		fx := &replica.Effects{}
		c.Receive(now, from, m, fx)
		for _, e := range fx.Send {
			switch e.Msg.(type) {
			case *replica.HeartbeatReply, *replica.Answer:
				return e.Msg
			}
		}
		return nil
	}
	first := replica.Claim{Epoch: 1, Primary: old.Boot, Backups: []replica.Boot{candidate.Boot}, Seen: 3}
	receive(old.Boot, &replica.Claims{Claims: []replica.Claim{first}})
	if m := receive(old.Boot, &replica.Heartbeat{}); !m.(*replica.HeartbeatReply).Granted {
		t.Fatal("the primary gets no lease")
	}
	now.Mono += 10 * time.Second // it is silent
	answer := receive(candidate.Boot, &replica.Ask{Round: 1, Slots: []replica.AskedSlot{{Known: first}}})
	if v := answer.(*replica.Answer).Slots[0].Verdict; v != replica.Promised {
		t.Fatalf("the backup is answered %v", v)
	}
	late := first
	late.Epoch, late.Backups = 2, nil
	receive(old.Boot, &replica.Claims{Claims: []replica.Claim{late}})
	if m := receive(old.Boot, &replica.Heartbeat{Sent: time.Second}); m.(*replica.HeartbeatReply).Granted {
		t.Error("the old primary gets a lease while the slot is promised")
	}
}

// Two nodes claim a slot before they hear of each other. The backup follows the higher claim, but grants its primary no lease while the other
// one may serve under the lease that it was granted first.
func TestTwoClaimsAtOnce(t *testing.T) {
	self, first, second := replica.Member{Boot: 1, Name: "a"}, replica.Member{Boot: 2, Name: "b"}, replica.Member{Boot: 3, Name: "c"}
	now := replica.Instant{Mono: time.Hour}
	c := New(Config{Self: self, Slots: 1, Backups: 1, Random: rand.New(rand.NewPCG(1, 1))}, now)
	c.Belong(now, 1)
	c.SetMembers(now, []replica.Member{self, first, second})
	claims := func(m replica.Member) {
		claim := replica.Claim{Epoch: 1, Primary: m.Boot, Backups: []replica.Boot{self.Boot}, Seen: 2}
		c.Receive(now, m.Boot, &replica.Claims{Claims: []replica.Claim{claim}}, &replica.Effects{})
	}
	granted := func(m replica.Member) bool {
		fx := &replica.Effects{}
		c.Receive(now, m.Boot, &replica.Heartbeat{Sent: now.Mono}, fx)
		for _, e := range fx.Send {
			if r, ok := e.Msg.(*replica.HeartbeatReply); ok {
				return r.Granted
			}
		}
		t.Fatal("no answer")
		return false
	}
	claims(first)
	if !granted(first) {
		t.Fatal("the primary gets no lease")
	}
	claims(second)
	if c.Claim(0).Primary != second.Boot {
		t.Fatal("the higher claim is not followed")
	}
	if granted(second) {
		t.Error("both have a lease")
	}
	now.Mono += 2 * c.cfg.Lease
	if !granted(second) {
		t.Error("the new primary never gets a lease")
	}
}

// promiser is a member without a copy of the slot, which has promised it to the backup of a silent primary.
type promiser struct {
	core            *Core
	now             replica.Instant
	first           replica.Claim
	primary, backup replica.Boot
}

func newPromiser(t *testing.T) *promiser {
	self, primary, backup := replica.Member{Boot: 1, Name: "a"}, replica.Member{Boot: 2, Name: "b"}, replica.Member{Boot: 3, Name: "c"}
	p := &promiser{now: replica.Instant{Mono: time.Hour}, primary: primary.Boot, backup: backup.Boot}
	p.first = replica.Claim{Epoch: 1, Primary: p.primary, Backups: []replica.Boot{p.backup}, Seen: 3}
	p.core = New(Config{Self: self, Slots: 1, Backups: 1, Random: rand.New(rand.NewPCG(1, 1))}, p.now)
	p.core.Belong(p.now, 1)
	p.core.SetMembers(p.now, []replica.Member{self, primary, backup})
	p.receive(p.primary, &replica.Claims{Claims: []replica.Claim{p.first}})
	if v := p.verdictFor(p.backup); v != replica.Promised {
		t.Fatalf("the backup is answered %v", v)
	}
	return p
}

func (p *promiser) receive(from replica.Boot, m replica.Message) []replica.Envelope {
	fx := &replica.Effects{}
	p.core.Receive(p.now, from, m, fx)
	return fx.Send
}

func (p *promiser) verdictFor(candidate replica.Boot) replica.Verdict {
	sent := p.receive(candidate, &replica.Ask{Round: 1, Slots: []replica.AskedSlot{{Known: p.first}}})
	return sent[len(sent)-1].Msg.(*replica.Answer).Slots[0].Verdict
}

// An election can wait for a while after a promise. If the member learns of a higher claim meanwhile, the candidate must not go on without it.
func TestCandidateLearnsOfAClaimThatFollowsThePromise(t *testing.T) {
	p := newPromiser(t)
	late := replica.Claim{Epoch: 17, Primary: p.primary, Seen: 2}
	sent := p.receive(p.primary, &replica.Claims{Claims: []replica.Claim{late}})
	tellsCandidate := func(e replica.Envelope) bool {
		m, isClaims := e.Msg.(*replica.Claims)
		return isClaims && e.To == p.backup && m.Claims[0].Epoch == late.Epoch
	}
	if !slices.ContainsFunc(sent, tellsCandidate) {
		t.Error("the candidate is not told")
	}
}

// Claims share their stream with the log, so a new primary's claim can be held up for longer than a promise holds, while its heartbeats
// arrive and renew its lease.
func TestNoOtherPromiseWhileTheCandidatesClaimMayBeOnItsWay(t *testing.T) {
	promoted := replica.Claim{Epoch: 17, Primary: 3, Seen: 2}
	for name, c := range map[string]struct {
		hasClaimed bool
		silence    time.Duration
		want       replica.Verdict
	}{
		"it has claimed":                   {hasClaimed: true, want: replica.Busy},
		"it has claimed and fallen silent": {hasClaimed: true, silence: time.Second, want: replica.Promised},
		"its release was lost":             {want: replica.Promised},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPromiser(t)
			known := p.first
			if c.hasClaimed {
				known = promoted
			}
			run := func(d time.Duration, each func()) {
				for end := p.now.Mono + d; p.now.Mono < end; p.now.Mono += 10 * time.Millisecond {
					p.core.Tick(p.now, &replica.Effects{})
					each()
				}
			}
			run(2*p.core.cfg.promiseFor(), func() {
				p.receive(p.backup, &replica.Heartbeat{Sent: p.now.Mono, Digest: known.Fingerprint()})
				p.receive(p.backup, &replica.HeartbeatReply{Sent: p.now.Mono, Digest: known.Fingerprint()})
			})
			run(c.silence, func() {})
			if v := p.verdictFor(p.primary); v != c.want {
				t.Errorf("the former primary is answered %v, want %v", v, c.want)
			}
		})
	}
}
