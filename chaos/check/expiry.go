package check

import (
	"fmt"
	"time"

	"github.com/sessnode/sessnode/chaos/history"
)

// slackMax bounds how late a session may expire after a fault. Its slack is this, or a quarter of the idle timeout if that is less.
const slackMax = 5 * time.Minute

// Expiry checks G9 for sessions with an idle timeout or a lifetime. They must live for that long after the last answered access, be gone
// soon after the last access that may have counted, and never come back.
func (j *Judge) Expiry() Verdict {
	v := &Verdict{Guarantee: G9, Check: "expiry"}
	for _, s := range j.sessions {
		if !s.expires() || len(s.mayCount(history.Destroy)) > 0 {
			continue
		}
		var gone *history.Operation // the first answer that the session has expired
		for _, o := range s.ops {
			if o.Gone == history.NotFound || showsSession(o) && o.Kind != history.Create {
				v.count(j.isExemptFromExpiry(s, gone, o))
			}
			switch {
			case !o.Answered():
			case o.Gone == history.NotFound:
				if j.checkEarly(v, s, o) && gone == nil && !j.inPartition(o.Invoked, o.Returned) {
					gone = o
				}
			case showsSession(o) && o.Kind != history.Create:
				v.Looked++
				j.checkLate(v, s, o.Invoked, o)
				j.checkRevived(v, s, gone, o)
			}
		}
		for _, f := range s.finals {
			o := asOperation(f)
			v.count(j.isExemptFromExpiry(s, gone, o))
			if f.Gone == history.NotFound {
				j.checkEarly(v, s, o)
			} else if f.Gone == history.Here {
				v.Looked++
				j.checkLate(v, s, f.Invoked, o)
			}
		}
	}
	return v.done()
}

// isExemptFromExpiry reports whether a fault would excuse the wrong answer to o: that a session which must live is gone, or that one
// which had expired is back.
func (j *Judge) isExemptFromExpiry(s *session, gone, o *history.Operation) bool {
	if gone != nil {
		return j.mayReturn(gone, o)
	}
	isEarlier := func(a *history.Operation) bool { return a != o && a.Returned <= o.Invoked }
	last, end := j.lastVisibleAccess(s, o)
	isBinding := last != nil && o.Returned < end && !j.noCopyReachable(last, o.Returned) && !j.unsaved(last, o.Returned)
	mustLive := s.creation() != nil && isEarlier(s.creation()) && o.Returned < s.livesUntil(isEarlier)
	return mustLive && !isBinding
}

// lastVisibleAccess returns the last access that o must see, or nil, and until when the session lives for o.
func (j *Judge) lastVisibleAccess(s *session, o *history.Operation) (last *history.Operation, end time.Duration) {
	end = s.livesUntil(func(a *history.Operation) bool {
		if a == o || a.Returned > o.Invoked || !j.visibleTo(a, o) {
			return false
		}
		last = a
		return true
	})
	return last, end
}

// checkEarly checks an answer that the session is gone, and reports whether it may have expired by then.
func (j *Judge) checkEarly(v *Verdict, s *session, o *history.Operation) bool {
	last, end := j.lastVisibleAccess(s, o)
	if last == nil {
		return false
	}
	v.Looked++
	switch {
	case o.Returned >= end:
		return true
	case j.noCopyReachable(last, o.Returned) || j.unsaved(last, o.Returned):
		v.Excused++
	default:
		v.violated(fmt.Sprintf("session %s is gone at %.3f s but should have lived until %s: %s, last access %s",
			s.name, o.Returned.Seconds(), formatEnd(end), describe(o), describe(last)), last, o)
	}
	return false
}

func formatEnd(d time.Duration) string {
	if d == never {
		return "the end of the run"
	}
	return fmt.Sprintf("%.3f s at least", d.Seconds())
}

// checkLate checks an answer that found the session at a given time.
func (j *Judge) checkLate(v *Verdict, s *session, at time.Duration, o *history.Operation) {
	var accessed, idle, deadline time.Duration
	var last *history.Operation
	for _, a := range s.ops {
		if a.Outcome == history.Failed || a == o || a.Invoked >= o.Returned {
			continue
		}
		if isAccess(a) || isAccessKind(a) && !isPrompt(a) { // a retry of the request may have found it on another node
			if l := j.latestAccess(a); l >= accessed {
				accessed, last = l, a
			}
		}
		if (a.Kind == history.Create || a.Kind == history.Configure) && a.MayCount() {
			idle, deadline = max(idle, idleOf(a)), max(deadline, j.lifetimeEndMax(a))
		}
	}
	end := deadline
	if idle < never && accessed < never {
		end = min(end, accessed+idle+min(slackMax, idle/4))
	}
	if last == nil || end == never || at <= end+j.limits.ExpiryLate {
		return
	}
	v.violated(fmt.Sprintf("session %s still exists at %.3f s but should have expired by %.3f s: %s, last access %s",
		s.name, at.Seconds(), (end+j.limits.ExpiryLate).Seconds(), describe(o), describe(last)), last, o)
}

// checkRevived checks that a session does not reappear after an answer said that it had expired.
func (j *Judge) checkRevived(v *Verdict, s *session, gone, o *history.Operation) {
	if gone == nil || o.Invoked < gone.Returned || j.mayReturn(gone, o) {
		return
	}
	for _, c := range s.mayCount(history.Create) {
		if j.latestEffect(c) >= gone.Invoked {
			return
		}
	}
	v.violated(fmt.Sprintf("session %s had expired, %s, and is back: %s", s.name, describe(gone), describe(o)), gone, o)
}

// mayReturn reports whether o may find a session again that an earlier answer has called expired.
func (j *Judge) mayReturn(gone, o *history.Operation) bool {
	return j.inPartition(gone.Invoked, o.Returned) || j.inPartition(0, gone.Returned)
}
