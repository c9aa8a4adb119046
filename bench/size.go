package bench

import (
	"context"
	"math"
)

// The formulas of docs/operations/sizing.md. The benchmark compares them with what nodes use.
const (
	sessionOverhead = 250        // bytes of a node's data for each session, beyond its contents
	processOverhead = 50_000_000 // bytes of a process, beyond its data and the headroom
	headroomMax     = 128 << 20  // upper bound of the headroom: the bytes allocated between two garbage collections
	headroomMin     = 16 << 20   // its lower bound
	headroomShare   = 8          // the headroom is -memory divided by this
	dataShare       = 4          // or the size of the data divided by this, if that is more
	sizeOverMax     = 1.1        // times the planned data: target for the average of all nodes
	fullestOverMax  = 1.25       // the same for the fullest node, and for the largest process
)

// plannedData returns the data of each node in bytes, for sessions with one backup.
func plannedData(sessions, bytes, nodes int) int {
	return sessions * (bytes + sessionOverhead) * 2 / nodes
}

// plannedProcess returns the memory of a node's process in bytes.
func plannedProcess(data, headroom int) int {
	return data + max(data/dataShare, headroom) + processOverhead
}

// plannedHeadroom returns the headroom of a node with the given memory limit; zero means no limit.
func plannedHeadroom(memory int) int {
	if memory == 0 {
		return headroomMax
	}
	return min(headroomMax, max(headroomMin, memory/headroomShare))
}

// reportSize compares the memory of the running nodes with the formulas.
func (s *stage) reportSize(ctx context.Context, sessions, bytes int) error {
	const mib = 1 << 20
	living := s.Nodes.Running()
	plan := plannedData(sessions, bytes, len(living))
	used, fullest, largest := 0, 0, 0.0
	for _, m := range living {
		r, err := s.Status(ctx, m)
		if err != nil {
			return err
		}
		used += r.Memory.UsedBytes
		fullest = max(fullest, r.Memory.UsedBytes)
		process := plannedProcess(plan, plannedHeadroom(r.Memory.LimitBytes))
		largest = max(largest, residentMiB(m)*mib/float64(process))
	}
	s.result.show("heap planned for a survivor", math.Round(float64(plan)/mib), "MiB")
	s.result.atMost("used by sessions over that, average", ratio(used/len(living), plan), "", sizeOverMax)
	s.result.atMost("used by sessions over that, fullest survivor", ratio(fullest, plan), "", fullestOverMax)
	if largest > 0 {
		s.result.atMost("largest resident memory over the process planned", math.Round(largest*1000)/1000, "", fullestOverMax)
	}
	return nil
}
