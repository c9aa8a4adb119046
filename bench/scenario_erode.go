package bench

import (
	"context"
	"fmt"
	"time"
)

func erode() Scenario {
	return Scenario{
		Name: "erode", Title: "Five nodes become one", nodes: 5, run: runErode,
		Text: `Five nodes hold 20,000 sessions of 1 KiB, under 500 requests per second. Whenever every slot has its backup again, another
node is killed with SIGKILL, until one is left.`,
	}
}

const (
	erodeSessions = 20_000
	erodeBytes    = 1024
	erodeRate     = 500
	// erodeMemoryMax is the target for a survivor's resident memory, MiB; the attributes of 20,000 sessions take 20 MiB.
	erodeMemoryMax = 256
)

func runErode(ctx context.Context, s *stage) error {
	if err := s.fillAnywhere(ctx, erodeSessions, erodeBytes); err != nil {
		return err
	}
	began := time.Now()
	stop := s.startLoad(ctx, erodeRate)
	defer stop()
	memory := 0.0
	for len(s.Nodes.Running()) > 1 {
		victim := s.Nodes.Running()[0]
		s.Say("kill %s; %d are left", victim.Name, len(s.Nodes.Running())-1)
		at := time.Now()
		victim.Kill()
		if err := s.AwaitCopies(ctx, copiesTimeout); err != nil {
			return err
		}
		s.result.show(fmt.Sprintf("copies restored with %d left", len(s.Nodes.Running())), seconds(time.Since(at)), "s")
		for _, m := range s.Nodes.Running() {
			memory = max(memory, residentMiB(m))
		}
		if err := wait(ctx, time.Second); err != nil {
			return err
		}
	}
	s.showLatencies("of all requests", began)
	if memory > 0 {
		s.result.under("largest resident memory of a survivor", memory, "MiB", erodeMemoryMax)
	}
	lost, err := s.countEvents(ctx, s.Nodes.Running(), eventLost)
	if err != nil {
		return err
	}
	s.result.none("slots lost", lost)
	return s.finish(ctx, stop)
}
