package bench

import (
	"context"
	"slices"
	"time"

	"github.com/sessnode/sessnode/node"
	"github.com/sessnode/sessnode/ring"
)

// Parameters of the scenario.
const (
	handoffRate   = 1000
	handoffSlots  = 32 // slots that share the requests: one every 32 ms each
	handoffNear   = 100 * time.Millisecond
	handoffBefore = 5 * time.Second // offset of the baseline before a hand-off; moves start ten seconds after the join

	pauseMedianMax, pauseP99Max = 10, 50 // milliseconds
)

func handoff() Scenario {
	return Scenario{
		Name: "handoff", Title: "Slots are handed off", nodes: 5, spare: 1, run: runHandoff,
		Text: `A sixth node joins five and becomes primary of its share. 1,000 requests per second go to 32 of the slots that move, one
every 32 ms to each. For each hand-off, the scenario takes the slot's longest latency within 100 ms of when a client learned
of it. The baseline is the same slot's longest latency in an equal interval before anything moved.`,
	}
}

func runHandoff(ctx context.Context, s *stage) error {
	moving, ideal, err := s.changeByJoin()
	if err != nil {
		return err
	}
	used := map[uint32]bool{}
	for _, slot := range moving[:min(handoffSlots, len(moving))] {
		used[slot] = true
	}
	if err := s.fillSlots(ctx, func(slot uint32) bool { return used[slot] }, 8, 1024); err != nil {
		return err
	}
	stop, err := s.warmUp(ctx, handoffRate)
	if err != nil {
		return err
	}
	defer stop()
	at := time.Now()
	s.Say("%s joins; %d slots get another primary, %d of them watched", s.Nodes[5].Name, len(moving), len(used))
	if err := s.Nodes[5].Start(); err != nil {
		return err
	}
	if err := s.awaitBalance(ctx, ideal, func() {}); err != nil {
		return err
	}
	if err := wait(ctx, time.Second); err != nil {
		return err
	}
	changes, samples := s.watch.since(at), s.load.answered()
	pauses, without := pausesAround(changes, samples, 0), pausesAround(changes, samples, handoffBefore)
	s.result.show("hand-offs watched", float64(len(pauses)), "")
	s.result.showPercentiles("longest latency in such a time without a hand-off", without)
	s.result.under("longest latency around a hand-off, median", percentileMS(pauses, 0.5), "ms", pauseMedianMax)
	s.result.under("longest latency around a hand-off, p99", percentileMS(pauses, 0.99), "ms", pauseP99Max)
	if err := s.reportPauses(ctx); err != nil {
		return err
	}
	return s.finish(ctx, stop)
}

// changeByJoin returns the slots whose primary changes when the last node joins, and the change of the ring.
func (s *stage) changeByJoin() ([]uint32, ring.Change, error) {
	before, err := s.ringOf(s.Nodes[:len(s.Nodes)-1])
	if err != nil {
		return nil, ring.Change{}, err
	}
	after, err := s.ringOf(s.Nodes)
	if err != nil {
		return nil, ring.Change{}, err
	}
	var moving []uint32
	for slot := range s.slots {
		if before.Replicas(slot)[0] != after.Replicas(slot)[0] {
			moving = append(moving, uint32(slot))
		}
	}
	return moving, ring.Compare(before, after), nil
}

// pausesAround returns, for each slot whose primary changed, the highest latency of its requests scheduled within handoffNear of the
// change, or of a time offset before it. It skips slots without such a request.
func pausesAround(changes []change, samples []sample, before time.Duration) []time.Duration {
	var pauses []time.Duration
	for _, c := range changes {
		if c.before.primary.Boot == 0 || c.before.primary.Boot == c.after.primary.Boot {
			continue
		}
		at := c.at.Add(-before)
		took := latenciesBetween(samples, at.Add(-handoffNear), at.Add(handoffNear), func(slot uint32) bool { return slot == c.slot })
		if len(took) > 0 {
			pauses = append(pauses, largest(took))
		}
	}
	slices.Sort(pauses)
	return pauses
}

// reportPauses adds the longest pauses that the former primaries measured.
func (s *stage) reportPauses(ctx context.Context) error {
	const median, p99 = "pause as the slowest giver measured it, median", "pause as the slowest giver measured it, p99"
	var slowest node.ProgressStatus
	for _, m := range s.Nodes.Running() {
		r, err := s.Status(ctx, m)
		if err != nil {
			return err
		}
		slowest.Pauses += r.Progress.Pauses
		slowest.PauseP50MS = max(slowest.PauseP50MS, r.Progress.PauseP50MS)
		slowest.PauseP99MS = max(slowest.PauseP99MS, r.Progress.PauseP99MS)
	}
	if slowest.Pauses == 0 {
		s.result.absent(median, "< 10 ms")
		s.result.absent(p99, "< 50 ms")
		return nil
	}
	s.result.under(median, slowest.PauseP50MS, "ms", pauseMedianMax)
	s.result.under(p99, slowest.PauseP99MS, "ms", pauseP99Max)
	return nil
}
