package bench

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Parameters of the scenario.
const (
	coldSessions   = 500_000
	coldBytes      = 1024
	coldMemoryEach = 290              // bytes of -memory per session in the cluster; a node holds two thirds of the sessions
	coldMemoryBase = 150 << 20        // plus room for a minute's requests
	coldSettle     = 10 * time.Second // pause after creating the sessions, for background work to finish
	coldReads      = 2000             // reads of sessions that are only on disk
	coldReadRate   = 200
	coldRate       = 1000
	coldLoadFor    = 10 * time.Second       // before the node is killed
	coldReadMax    = 2.0                    // target for p99, in ms
	coldRestoreMax = 500 * time.Microsecond // per session
)

func cold() Scenario {
	return Scenario{
		Name: "cold", Title: "More sessions than memory", nodes: 3, disks: true, run: runCold,
		serve: func(o Options) []string {
			return []string{"-memory", fmt.Sprint(o.coldMemory())}
		},
		Text: `Three nodes with disks hold more sessions of 1 KiB than fit in memory: 500,000, or the number in -sessions. First, sessions
that are only on disk are read one by one. Then a node is killed under 1,000 requests per second. The load continues until
every slot has two live replicas again, and then every session is read.`,
	}
}

// coldMemory returns the value for -memory. With 5 million sessions the process stays within 2 GiB.
func (o Options) coldMemory() int { return o.coldSessions()*coldMemoryEach + coldMemoryBase }

func (o Options) coldSessions() int { return cmp.Or(o.Sessions, coldSessions) }

func runCold(ctx context.Context, s *stage) error {
	count := s.coldSessions()
	if err := s.fillAnywhere(ctx, count, coldBytes); err != nil {
		return err
	}
	if err := wait(ctx, coldSettle); err != nil {
		return err
	}
	s.result.show("sessions", float64(count), "")
	s.Say("reading %d sessions that are only on disk", coldReads)
	first, second, err := s.readSome(ctx)
	if err != nil {
		return err
	}
	s.result.show("first access to a session that rests, median", ms(percentile(first, 0.5)), "ms")
	s.result.show("second access, from memory, median", ms(percentile(second, 0.5)), "ms")
	s.result.atMost("first access to a session that rests, p99", ms(percentile(first, 0.99)), "ms", coldReadMax)
	s.result.show("second access, from memory, p99", ms(percentile(second, 0.99)), "ms")
	before := time.Now()
	stop := s.startLoad(ctx, coldRate)
	defer stop()
	if err := wait(ctx, coldLoadFor); err != nil {
		return err
	}
	s.showBaseline(before)
	victim, at := s.Nodes[0], time.Now()
	s.Say("killing %s", victim.Name)
	victim.Kill()
	restored, err := s.awaitReplicas(ctx, victim.Name, &traffic{}, copiesTimeout+time.Duration(count)*coldRestoreMax)
	if err != nil {
		return err
	}
	s.showLatencies("after a death", at.Add(2*time.Second))
	s.result.show("every copy restored after", seconds(restored.Sub(at)), "s")
	if err := s.finish(ctx, stop); err != nil {
		return err
	}
	largest, used := 0.0, 0
	for _, m := range s.Nodes.Running() {
		status, err := s.Status(ctx, m)
		if err != nil {
			return err
		}
		largest, used = max(largest, residentMiB(m)), max(used, status.Memory.UsedBytes)
	}
	s.result.show("memory of sessions, for each that a node holds", float64(used*len(s.Nodes.Running())/2/count), "B")
	s.result.atMost("largest resident memory of a process", largest, "MiB", float64(plannedProcess(s.coldMemory(), plannedHeadroom(s.coldMemory()))>>20))
	return nil
}

// readSome reads random sessions at a negligible rate, and each again half an interval later. The second read shows the latency without
// the disk.
func (s *stage) readSome(ctx context.Context) (first, second []time.Duration, err error) {
	for range coldReads {
		one := s.load.sessions[rand.IntN(len(s.load.sessions))]
		for _, took := range []*[]time.Duration{&first, &second} {
			began := time.Now()
			if err := s.load.checkCounter(one); err != nil {
				return nil, nil, err
			}
			*took = append(*took, time.Since(began))
			if err := wait(ctx, time.Second/coldReadRate/2); err != nil {
				return nil, nil, err
			}
		}
	}
	slices.Sort(first)
	slices.Sort(second)
	return first, second, nil
}
