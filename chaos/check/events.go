package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/sessnode/sessnode/chaos/history"
)

// Kinds of history.Delivery.
const (
	created   = "created"
	destroyed = "destroyed"
	expired   = "expired"
)

// slotsPerNodeMin is the number of slots from which every node is taken to hold one, and so to know the consumer group.
const slotsPerNodeMin = 10

// LacksEvents reports whether consumers have yet to handle a session event that the history calls for.
func (j *Judge) LacksEvents() bool {
	v, got := &Verdict{}, j.deliveries()
	for _, s := range j.sessions {
		j.checkHandled(v, s, got[s.name])
	}
	return j.h.Run.Events && v.Found > 0
}

// events checks E1 and E2: the creation and the end of each session were handled, through partitions too. Outside partitions an end is true, has
// the acknowledged elements, comes after the creation, and keeps its id.
func (j *Judge) events() Verdict {
	v, got := &Verdict{Guarantee: E1, Check: "events"}, j.deliveries()
	first := make(map[string]*history.Delivery)
	for i := range j.h.Deliveries {
		d := &j.h.Deliveries[i]
		if other := first[d.ID]; other == nil {
			first[d.ID] = d
		} else {
			v.Repeats++
			if other.Kind != d.Kind || other.Session != d.Session {
				v.violated(fmt.Sprintf("two events have the id %s: %s, and %s", d.ID, describeDelivery(other), describeDelivery(d)))
			}
		}
	}
	for _, s := range j.sessions {
		j.checkHandled(v, s, got[s.name])
		for i, d := range got[s.name] {
			j.checkDelivery(v, s, d, got[s.name][:i])
		}
	}
	return v.done()
}

// deliveries returns the deliveries by session, in the order of recording.
func (j *Judge) deliveries() map[string][]*history.Delivery {
	found := make(map[string][]*history.Delivery)
	for i := range j.h.Deliveries {
		d := &j.h.Deliveries[i]
		found[d.Session] = append(found[d.Session], d)
	}
	return found
}

// checkHandled checks that the events of a session with an acknowledged creation were handled.
func (j *Judge) checkHandled(v *Verdict, s *session, got []*history.Delivery) {
	create := s.creation()
	if create == nil {
		return
	}
	need := func(what string, proof *history.Operation, kinds ...string) {
		isExempt := j.mayLoseEvents(create, proof)
		v.Looked++
		v.count(isExempt)
		switch {
		case wasHandled(got, kinds...):
		case isExempt:
			v.Excused++
		default:
			v.violated(fmt.Sprintf("session %s: no consumer has handled its %s: %s", s.name, what, describe(proof)), proof)
		}
	}
	need("creation", create, created)
	if proof := s.endProof(); proof != nil {
		need("end", proof, destroyed, expired)
	}
}

func wasHandled(got []*history.Delivery, kinds ...string) bool {
	return slices.ContainsFunc(got, func(d *history.Delivery) bool { return !d.Failed && slices.Contains(kinds, d.Kind) })
}

// creation returns the acknowledged creation of a session, or nil.
func (s *session) creation() *history.Operation {
	for _, o := range s.ops {
		if o.Kind == history.Create && o.Outcome == history.OK {
			return o
		}
	}
	return nil
}

// endProof returns an operation that shows that a session has ended, or nil.
func (s *session) endProof() *history.Operation {
	if proofs := s.destroyProofs(); len(proofs) > 0 {
		return proofs[0]
	}
	if last := s.lastFinals(); len(last) > 0 && !slices.ContainsFunc(last, func(f *history.Final) bool { return f.Gone == history.Here }) {
		return asOperation(last[0])
	}
	return nil
}

// mayLoseEvents reports whether faults may have taken a session or its event along, or the group's registration.
func (j *Judge) mayLoseEvents(create, proof *history.Operation) bool {
	if j.lostToCrashes(create, never) || j.lostToCrashes(proof, never) || j.unsaved(create, never) {
		return true
	}
	for _, f := range j.blackouts {
		if f.From < j.unsavedFor(&f) && create.Invoked < max(f.From, f.Until)+j.limits.Rejoin {
			return true
		}
	}
	return slices.ContainsFunc(j.windows, func(w window) bool {
		return w.merged >= create.Invoked && j.hasEmptyNode(&w) || w.overlaps(create.Invoked, create.Returned) && j.followsEviction(&w)
	})
}

// followsEviction reports whether a node may have been without copies when a partition began, because it had been silent or new before.
// The others give it copies only after a wait, which grows with each failure. It serves only new sessions then, and does not know the group.
func (j *Judge) followsEviction(w *window) bool {
	isEarlierAbsence := func(f history.Fault) bool {
		return f.From < w.from && (f.Kind == history.Pause || startsEmptyNode(&f))
	}
	isEarlierPartition := func(other window) bool { return other.from < w.from }
	return slices.ContainsFunc(j.h.Faults, isEarlierAbsence) || slices.ContainsFunc(j.windows, isEarlierPartition)
}

func startsEmptyNode(f *history.Fault) bool {
	return slices.Contains([]string{history.Kill, "restart", "join"}, f.Kind)
}

// hasEmptyNode reports whether a node may have lost its copies during a partition, or had none. It does not know the group then.
func (j *Judge) hasEmptyNode(w *window) bool {
	if run := &j.h.Run; run.Slots > 0 && run.Slots < slotsPerNodeMin*run.Nodes {
		return true
	}
	return slices.ContainsFunc(j.h.Faults, func(f history.Fault) bool {
		return startsEmptyNode(&f) && w.overlaps(f.From, max(f.From, f.Until))
	})
}

// checkDelivery checks one delivery, which follows the earlier ones of its session.
func (j *Judge) checkDelivery(v *Verdict, s *session, d *history.Delivery, earlier []*history.Delivery) {
	isLogout := func(o *history.Operation) bool { return o.Invoked <= d.At }
	if d.Kind == destroyed && !slices.ContainsFunc(s.mayCount(history.Destroy), isLogout) {
		v.violated(describeDelivery(d) + ", but no client had logged it out")
		return
	}
	create := s.creation()
	if create == nil || d.Kind != destroyed && d.Kind != expired {
		return
	}
	hasDiverged := j.mayHaveDiverged(s, d.At)
	metBlackout := slices.ContainsFunc(j.blackouts, func(f history.Fault) bool { return f.From >= create.Invoked && f.From-j.unsavedFor(&f) <= d.At })
	v.count(hasDiverged || metBlackout)
	if hasDiverged {
		return
	}
	v.Looked++
	for _, o := range s.ops {
		isKept := o.Kind == history.Add && o.Outcome == history.OK && o.Returned <= d.At && !j.unsaved(o, d.At)
		if isKept && !slices.Contains(d.Contents, o.Attr) {
			v.violated(fmt.Sprintf("%s without the acknowledged %s", describeDelivery(d), describe(o)), o)
			return
		}
	}
	if metBlackout {
		return // it may undo accesses, an expiry and acknowledgements
	}
	isOther := func(e *history.Delivery) bool { return (e.Kind == destroyed || e.Kind == expired) && e.ID != d.ID }
	later := slices.IndexFunc(s.ops, func(o *history.Operation) bool { return o.Invoked > d.At && showsSession(o) })
	switch end := s.livesUntil(func(*history.Operation) bool { return true }); {
	case later >= 0 && !j.mayHaveDiverged(s, s.ops[later].Returned):
		v.violated(fmt.Sprintf("%s, and it lives on: %s", describeDelivery(d), describe(s.ops[later])), s.ops[later])
	case later < 0 && d.Kind == expired && d.At < end:
		v.violated(fmt.Sprintf("%s, but it should have lived until %s", describeDelivery(d), formatEnd(end)), create)
	case slices.ContainsFunc(earlier, isOther):
		v.violated(describeDelivery(d) + ", and an earlier end had another id")
	case !wasHandled(earlier, created) && !j.mayLoseEvents(create, create):
		v.violated(describeDelivery(d)+" before its creation was handled", create)
	}
}

// mayHaveDiverged reports whether copies of a session may have differed up to some time, or a clock was wrong. A commit with fewer copies
// than usual may stem from a partition that no fault has caused, as on an overloaded machine.
func (j *Judge) mayHaveDiverged(s *session, until time.Duration) bool {
	from := s.ops[0].Invoked
	isSkew := func(f history.Fault) bool {
		return f.Kind == "skew" && f.From <= until && (f.Until == 0 || f.Until >= from)
	}
	isWeak := func(o *history.Operation) bool {
		return o.Outcome == history.OK && o.Copies > 0 && o.Invoked <= until && (o.Copies < j.h.Run.Copies && !j.h.Run.Guard || j.noCopyReachable(o, until))
	}
	// Even under guard, a primary that was cut off may return with entries on its disk that never took effect.
	isCut := slices.ContainsFunc(j.partitions, func(w window) bool { return w.overlaps(from, until) })
	isCrash := func(f history.Fault) bool {
		return from <= f.From && f.From <= until && (f.Kind == history.Kill || f.Kind == history.Blackout || f.Kind == history.PowerCut)
	}
	return isCut && (!j.h.Run.Guard || slices.ContainsFunc(j.h.Faults, isCrash)) || j.h.Run.Stalled && !j.h.Run.Guard || slices.ContainsFunc(j.h.Faults, isSkew) || slices.ContainsFunc(s.ops, isWeak)
}

func describeDelivery(d *history.Delivery) string {
	return fmt.Sprintf("%s was told at %.3f s that session %s is %s", d.Consumer, d.At.Seconds(), d.Session, d.Kind)
}
