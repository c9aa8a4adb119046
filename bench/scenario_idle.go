package bench

import (
	"context"
	"time"
)

func idle() Scenario {
	return Scenario{
		Name: "idle", Title: "Twenty idle nodes", nodes: 20, run: runIdle,
		Text: `Twenty nodes start at once. When every slot is on its preferred replicas, their CPU time is measured for 20 s, without
sessions or requests.`,
	}
}

const (
	idleSpan = 20 * time.Second
	// Targets.
	idleReplicatedWithin = 30  // seconds
	idleCPUMax           = 400 // milliseconds per second
)

func runIdle(ctx context.Context, s *stage) error {
	s.result.under("every slot has its copies after", seconds(time.Since(s.result.Began)), "s", idleReplicatedWithin)
	s.Say("waiting until every slot is on its preferred replicas")
	if err := s.rebalance(ctx); err != nil {
		return err
	}
	s.Say("measuring for %v", idleSpan)
	before := s.nodesTime()
	if err := wait(ctx, idleSpan); err != nil {
		return err
	}
	const name = "CPU time of all nodes in each second"
	if before == 0 {
		s.result.absent(name, "")
		return nil
	}
	s.result.under(name, hundredths((s.nodesTime()-before)*1000/idleSpan.Seconds()), "ms", idleCPUMax)
	return nil
}
