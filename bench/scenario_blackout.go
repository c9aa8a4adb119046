package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sessnode/sessnode/bench/internal/loadgen"
)

// Parameters of the scenario.
const (
	blackoutSessions = 1_000_000
	blackoutBytes    = 1024
	blackoutSaved    = 3 * time.Second // a change is on disk after one second
	blackoutTimeout  = 2 * time.Minute
	blackoutMax      = 10 // target, in seconds
	diskSpaceMax     = 3  // target, as a multiple of the sessions' bytes
)

func blackout() Scenario {
	return Scenario{
		Name: "blackout", Title: "All nodes are killed", nodes: 3, disks: true, run: runBlackout,
		Text: `Three nodes with disks hold a million sessions of 1 KiB. All are killed with SIGKILL at once and restarted. The time runs
from the last start until a client has read a session of every slot. Then every session is read.`,
	}
}

func runBlackout(ctx context.Context, s *stage) error {
	sessions := cmp.Or(s.Sessions, blackoutSessions)
	s.result.show("sessions", float64(sessions), "")
	if err := s.fillAnywhere(ctx, sessions, blackoutBytes); err != nil {
		return err
	}
	if err := wait(ctx, blackoutSaved); err != nil {
		return err
	}
	onDisk, held := 0, 0
	for _, m := range s.Nodes {
		status, err := s.Status(ctx, m)
		if err != nil {
			return err
		}
		if status.Store != nil {
			onDisk += int(status.Store.UsedBytes)
		}
		held += status.Held.Bytes
	}
	s.result.atMost("space on the disks over the bytes of the sessions", ratio(onDisk, held), "", diskSpaceMax)
	s.Say("killing all nodes, and starting them again")
	s.Nodes.Kill()
	if err := s.Nodes.Start(); err != nil {
		return err
	}
	at := time.Now()
	if err := s.awaitEverySlot(ctx); err != nil {
		return err
	}
	s.result.atMost("every slot answers after", seconds(time.Since(at)), "s", blackoutMax)
	if err := s.finish(ctx, func() {}); err != nil {
		return err
	}
	sent := uint64(0)
	for _, m := range s.Nodes {
		status, err := s.Status(ctx, m)
		if err != nil {
			return err
		}
		sent += status.Progress.SentBytes
	}
	s.result.none("bytes of sessions that nodes sent each other", int(sent))
	return nil
}

// awaitEverySlot reads a session of each slot until all were answered. The final reads verify the answers.
func (s *stage) awaitEverySlot(ctx context.Context) error {
	unanswered := map[uint32]*session{}
	for _, one := range s.load.sessions {
		unanswered[one.slot] = one
	}
	return s.Nodes.Await(ctx, blackoutTimeout, func() error {
		for slot, one := range unanswered {
			if err := s.load.checkCounter(one); err != nil && !errors.Is(err, loadgen.ErrWrong) {
				return fmt.Errorf("%d slots do not answer yet: %w", len(unanswered), err)
			}
			delete(unanswered, slot)
		}
		return nil
	})
}
