package failover_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sessnode/sessnode/failover"
	"github.com/sessnode/sessnode/internal/harness/testenv"
	"github.com/sessnode/sessnode/replica"
)

// register is a session whose counter several clients increment by compare-and-swap. It checks that the history is linearizable: each value
// has one writer, a refused write is never seen, and no read returns less than what was known when it began.
type register struct {
	w       *world
	id      string
	known   int            // the highest value that was acknowledged or read
	writers map[int]string // by value
	refused map[string]bool
	flights map[string]*flight // of the writes that were not acknowledged, by writer
	stopped bool
}

// flight is the time from a write to its answer. While there is no answer, end is zero.
type flight struct{ start, end time.Duration }

func newRegister(w *world, id string) *register {
	return &register{w: w, id: id, writers: map[int]string{}, refused: map[string]bool{}, flights: map[string]*flight{}}
}

// register creates a session, and starts two clients that increment it.
func (w *world) register(i int) *register {
	r := newRegister(w, fmt.Sprintf("session-%d", i))
	first := w.side(uint64(50+i), w.names...)
	first.do(&replica.Request{Commit: first.commit(r.id, true)})
	for k := range 2 {
		r.increment(&client{w: w, number: uint64(100 + 2*i + k)})
	}
	return r
}

// isVoid reports whether crashes have taken all copies of the register.
func (r *register) isVoid() bool {
	return r.stopped || r.w.check.crashed[replica.SlotOf(r.id, r.w.cfg.slots)]
}

// failFor fails the test because a write has taken effect that must not have. The manual allows that in one case: most voters have crashed,
// and the write was in flight during a crash. The register then has no single history, and is no longer checked.
func (r *register) failFor(writer, format string, args ...any) {
	r.w.t.Helper()
	f := r.flights[writer]
	isInFlight := func(at time.Duration) bool { return f.start <= at && at <= cmp.Or(f.end, r.w.now) }
	if f == nil || !r.w.check.mostVotersEnded || !slices.ContainsFunc(r.w.faults.deaths, isInFlight) {
		r.w.fail(format, args...)
	}
	r.stopped = true
}

func (r *register) increment(c *client) {
	least := r.known
	c.ask(r.id, read(r.id), func(res replica.Result) {
		if r.isVoid() {
			return
		}
		if res.Status != replica.StatusOK {
			r.w.fail("%s reads %v after %d", r.id, res.Err(), least)
		}
		n, by := 0, ""
		text, _ := res.Session.Get("n")
		fmt.Sscan(string(text), &n, &by)
		if n < least || r.refused[by] {
			r.failFor(by, "%s reads %q after %d, refused: %v", r.id, text, least, r.refused[by])
			return
		}
		r.note(n, by)
		self := fmt.Sprint(c.number, "/", c.seq)
		m := c.commit(r.id, false, replica.Change{Name: "n", Value: fmt.Append(nil, n+1, " ", self)})
		m.If, m.Durability = res.Session.Stamp, replica.Durability(c.seq%3)
		r.flights[self] = &flight{start: r.w.now}
		c.ask(r.id, &replica.Request{Commit: m}, func(res replica.Result) {
			r.flights[self].end = r.w.now
			switch {
			case r.isVoid():
				return
			case res.Status == replica.StatusOK:
				delete(r.flights, self)
				r.note(n+1, self)
			case res.Status == replica.StatusChanged && r.writers[n+1] != self:
				r.refused[self] = true
			case res.Status == replica.StatusChanged:
				r.failFor(self, "%s refuses the write of %d by %s, which has been read", r.id, n+1, self)
			case res.Status != replica.StatusTooLate:
				r.w.fail("%s answers %v to the write of %d by %s; that value is by %s", r.id, res.Err(), n+1, self, r.writers[n+1])
			}
			r.w.after(r.w.upTo(r.w.cfg.clientPause), func() { r.increment(c) })
		})
	})
}

func (r *register) note(n int, by string) {
	if first, ok := r.writers[n]; ok && first != by {
		r.failFor(by, "%s became %d twice, by %s and %s", r.id, n, first, by)
	}
	r.writers[n], r.known = by, max(r.known, n)
}

// noteRoster records whether most voters of the roster that a node has just replaced have ended. The checks do not take the nodes' word
// for that, because it excuses losses.
func (w *world) noteRoster(n *simNode) {
	ended := 0
	for _, v := range n.voters {
		if m := w.boots[v.Boot]; !m.up || m.leaving {
			ended++
		}
	}
	if 2*ended > len(n.voters) {
		w.check.mostVotersEnded = true
	}
	n.voters = n.core.Voters()
	for slot := range uint32(w.cfg.slots) {
		if n.core.Role(slot) == replica.Primary { // A primary that was cut off resumes without a promotion.
			w.excuseOutdatedCopy(n, w.check.served[slot].claim)
		}
	}
}

// excuseOutdatedCopy accepts that a node leads a slot with an outdated copy, if most voters and all replicas of the last claim have ended.
func (w *world) excuseOutdatedCopy(n *simNode, last replica.Claim) {
	isUp := func(b replica.Boot) bool { return w.boots[b] != nil && w.boots[b].up }
	if w.check.mostVotersEnded && !last.IsZero() && !last.Holds(n.self.Boot) && !slices.ContainsFunc(last.Replicas(), isUp) {
		w.check.crashed[last.Slot] = true
	}
}

// checkGivenUp fails if a slot is opened empty or from a leftover while a replica of the claim under which it was last served is running.
// A disk that has the whole log of the running replicas may be used, but excuses nothing: the registers must stay linearizable.
func (w *world) checkGivenUp(n *simNode, e replica.Event) {
	last := w.check.served[e.Slot].claim
	for _, m := range w.boots { // it may have crashed before any request came
		if claim := m.core.Claim(e.Slot); !m.up && claim.Above(last) && claim.Primary == m.self.Boot {
			last = claim
		}
	}
	if e.Kind == failover.EventPromoted {
		w.excuseOutdatedCopy(n, last)
	}
	// If all nodes have ended without disks, their successors found the cluster again, and claim each slot as a new one.
	isEmptied := e.Kind == failover.EventLost || e.Kind == failover.EventClaimed && !last.IsZero() && !w.cfg.stores
	if !isEmptied && e.Kind != failover.EventRevived {
		return
	}
	survives := false
	for _, b := range last.Replicas() {
		m := w.boots[b]
		if m == nil || m == n || !m.up || m.leaving || !m.core.Copies(e.Slot) {
			continue
		}
		if isEmptied || n.core.Position(e.Slot).Seq < m.core.Position(e.Slot).Seq {
			w.fail("%s gives up slot %d, and %s has it under %s", n.name, e.Slot, m.name, brief(last))
		}
		survives = true
	}
	if !survives {
		w.check.crashed[e.Slot] = true
	}
}

// randomPartition cuts the network in some way, for a while: into two sides, in one direction, or at random links.
func (w *world) randomPartition() {
	names := slices.Clone(w.names)
	w.rng.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	side, shape, mode := names[:1+w.rng.IntN(len(names)-1)], w.rng.IntN(4), []cutMode{cutDrop, cutDrop, cutHold}[w.rng.IntN(3)]
	w.countFault("split")
	w.note("partition of shape %d around %v, mode %d", shape, side, mode)
	for _, a := range names {
		for _, b := range names {
			isOut, isAcross := slices.Contains(side, a), slices.Contains(side, a) != slices.Contains(side, b)
			switch {
			case shape < 2 && isAcross, shape == 2 && isAcross && isOut:
				w.cutOneWay(a, b, mode)
			case shape == 3 && a < b && w.rng.IntN(2) == 0:
				w.cutOneWay(a, b, mode)
				w.cutOneWay(b, a, mode)
			}
		}
	}
	w.gossip(time.Second)
}

// partitionAtClaim changes the partition the moment that a node issues a claim after an election, so that few hear of it.
func (w *world) partitionAtClaim() {
	w.hooks.onEvent = func(n *simNode, e replica.Event) {
		if e.Kind == failover.EventEvicted || e.Kind == failover.EventPromoted || e.Kind == failover.EventRoster {
			w.hooks.onEvent = nil
			w.heal()
			w.note("%s is cut off at once", n.name)
			for _, other := range w.names {
				if other != n.name {
					w.cutOneWay(n.name, other, cutDrop)
					w.cutOneWay(other, n.name, cutDrop)
				}
			}
			w.gossip(time.Second)
		}
	}
}

// guardWorld returns the cluster of a seed under the guard policy, and the source of its faults.
func guardWorld(t *testing.T, seed uint64) (*world, *rand.Rand) {
	rng := rand.New(rand.NewPCG(seed, 5))
	nodes := 3 + int(seed%3)
	w := formed(t, worldConfig{
		seed: seed, nodes: nodes, stores: seed/3%2 == 1, guard: true, minMembers: nodes/2 + 1, expect: nodes, slots: 8, backups: 1 + rng.IntN(3)/2,
		settle: 400 * time.Millisecond, clientPause: 80 * time.Millisecond, loss: []float64{0, 0.02}[rng.IntN(2)], drift: 0.02,
		unsureLoss: 0.05, duplicates: 0.01, skew: 100 * time.Millisecond, gossipLag: 200 * time.Millisecond, multipleDeaths: true,
	})
	return w, rng
}

// playPartitions plays rounds of partitions that change while they last, with other faults meanwhile.
func (w *world) playPartitions(rng *rand.Rand, rounds int) {
	for range rounds {
		for range 1 + rng.IntN(3) {
			w.randomPartition()
			if rng.IntN(2) == 0 {
				w.partitionAtClaim()
			}
			w.run(w.upTo(time.Second))
			if rng.IntN(3) == 0 {
				w.startFault(faultNames[rng.IntN(len(faultNames))])
			}
			w.run(w.upTo(3 * time.Second))
			w.hooks.onEvent = nil
			w.heal()
		}
		w.settledAfter(w.faults.endAt)
	}
}

// TestGuardReplay runs three to five nodes with the guard policy through partitions that change while they last, and other faults meanwhile.
// All checks stay as strict as they are without a partition.
func TestGuardReplay(t *testing.T) {
	testenv.EachSeed(t, 36, func(t *testing.T, seed uint64) {
		w, rng := guardWorld(t, seed)
		var registers []*register
		for i := range 6 {
			registers = append(registers, w.register(i))
		}
		w.playPartitions(rng, 5)
		w.endFaults()
		w.settled(settleIn)
		for _, r := range registers {
			before := r.known
			w.run(500 * time.Millisecond)
			if r.known == before && !r.isVoid() {
				w.fail("%s does not advance from %d", r.id, before)
			}
			r.stopped = true
		}
		w.run(5 * time.Second)
		w.equal()
	})
}
