package check

import (
	"math"
	"slices"
	"time"

	"github.com/sessnode/sessnode/chaos/history"
)

// outage is the interval in which one process, or one zone, was down or paused.
type outage struct {
	from   time.Duration
	until  time.Duration // the end of a pause; equals from for a kill
	killed bool
	isZone bool
	whole  time.Duration // history.Fault.Whole
}

// outagesOf returns a history's outages, one per process, sorted by start. The loss of a zone is one outage, because a zone
// holds one copy of a session at most.
func outagesOf(h *history.History) []outage {
	var all []outage
	for _, f := range h.Faults {
		if f.Kind != history.Kill && f.Kind != history.Pause {
			continue
		}
		out := outage{from: f.From, until: f.From, killed: f.Kind == history.Kill, isZone: f.Zone != "", whole: f.Whole}
		if f.Kind == history.Pause {
			out.until = f.Until
			if f.Until == 0 {
				out.until = never
			}
		}
		count := max(len(f.Whom), 1)
		if out.isZone {
			count = 1
		}
		for range count {
			all = append(all, out)
		}
	}
	slices.SortStableFunc(all, func(a, b outage) int { return int(a.from - b.from) })
	return all
}

// mayBeLost reports whether crashes or a blackout up to a given time may have undone o for good.
func (j *Judge) mayBeLost(o *history.Operation, until time.Duration) bool {
	if o.Kind == history.Destroy {
		return j.lostToCrashes(o, until) || j.unarchived(o, until)
	}
	return j.lostToCrashes(o, until) || j.unsaved(o, until)
}

// lostToCrashes reports whether crashes up to a given time may have destroyed all copies of the state that o saw: as many crashes as
// copies, with no time for re-replication in between.
func (j *Judge) lostToCrashes(o *history.Operation, until time.Duration) bool {
	return j.noCopyLeft(o, until, func(out outage) bool { return out.killed })
}

// noCopyReachable is lostToCrashes with pauses counted as crashes: a paused process brings its copy back later.
// Under guard the slot waits for it, so a pause excuses nothing.
func (j *Judge) noCopyReachable(o *history.Operation, until time.Duration) bool {
	return j.noCopyLeft(o, until, func(out outage) bool { return out.killed || !j.h.Run.Guard })
}

// noCopyLeft subtracts the relevant outages from the copies of the state that o saw, and reports whether none remain.
func (j *Judge) noCopyLeft(o *history.Operation, until time.Duration, counts func(outage) bool) bool {
	copies, since := j.copies(o), o.Returned
	for _, out := range j.outages {
		if out.from < o.Invoked || out.from > until || !counts(out) {
			continue
		}
		if out.isZone && out.from < o.Returned && o.Copies == 1 {
			continue // The commit has one copy because the zone was lost, so that copy is in another zone.
		}
		if out.from-since > j.limits.Restore || out.whole > since {
			copies = max(copies, min(j.h.Run.Copies, j.nodesAlive(out.from)))
		}
		copies, since = copies-1, out.from
		if copies <= 0 {
			return true
		}
	}
	return false
}

// copies returns how many nodes held the state that an operation saw. A read does not report that, so it counts as the full number, or as
// one if copies may just have been lost.
func (j *Judge) copies(o *history.Operation) int {
	recent := func(out outage) bool {
		return out.from <= o.Returned && later(out.until, j.limits.Restore) >= o.Invoked
	}
	partitioned := func(w window) bool { return w.overlaps(o.Invoked, o.Returned) }
	if o.Copies > 0 || slices.ContainsFunc(j.partitions, partitioned) || slices.ContainsFunc(j.outages, recent) {
		return max(o.Copies, 1)
	}
	return max(j.h.Run.Copies, 1)
}

// nodesAlive returns the number of nodes that were running just before a given time.
func (j *Judge) nodesAlive(at time.Duration) int {
	if j.h.Run.Nodes == 0 {
		return math.MaxInt
	}
	down := 0
	for _, f := range j.h.Faults {
		if f.Kind == history.Kill && f.From < at && (f.Until == 0 || f.Until >= at) {
			down += max(len(f.Whom), 1)
		}
	}
	return j.h.Run.Nodes - down
}

// faultBetween reports whether a fault in an interval, or shortly before it, may have ended a lock or kept a node
// from hearing of a change.
func (j *Judge) faultBetween(from, until time.Duration) bool {
	faulty := slices.ContainsFunc(j.h.Faults, func(f history.Fault) bool {
		end := f.Until
		if end == 0 && f.Kind != history.Kill {
			return f.From <= until
		}
		return f.From <= until && max(f.From, end)+j.limits.Rejoin >= from
	})
	return faulty || j.inPartition(from, until)
}
