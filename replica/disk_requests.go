package replica

import "slices"

// Saving every request id would cost more than saving the sessions, so the disk has only the latest one of each client. After
// a full cluster restart, any request up to that one may or may not have taken effect.

// EarlierRequest is a client's latest request that took effect in a slot before a full cluster restart.
type EarlierRequest struct {
	Request  RequestID
	NotAfter int64 // NotAfter is the Unix time in milliseconds after which none of the client's requests up to this one can be retried.
}

// earlierMax bounds the clients that one save names, and those that a slot remembers.
const earlierMax = 256

// AddEarlier adds a request to a list that has one entry per client, and at most most entries.
func AddEarlier(list []EarlierRequest, q EarlierRequest, most int) []EarlierRequest {
	for i := range list {
		if have := &list[i]; have.Request.Client == q.Request.Client {
			have.Request.Seq, have.NotAfter = max(have.Request.Seq, q.Request.Seq), max(have.NotAfter, q.NotAfter)
			return list
		}
	}
	if len(list) == most || q.Request.IsZero() {
		return list
	}
	return append(list, q)
}

// isPastRetry reports whether every node would refuse a retry of q as too late.
func (s *Slot) isPastRetry(wall int64, q EarlierRequest) bool {
	return wall > q.NotAfter+2*s.cfg.Limits.ClockSkewMax.Milliseconds()
}

// noteRequest records that a request took effect.
func (s *Slot) noteRequest(id RequestID, notAfter int64) {
	if s.cfg.Store != nil {
		s.saving.requests = AddEarlier(s.saving.requests, EarlierRequest{id, notAfter}, earlierMax)
	}
}

// earlierAt returns the requests from before a full cluster restart that may still be retried, in a new slice.
func (s *Slot) earlierAt(wall int64) []EarlierRequest {
	return slices.DeleteFunc(slices.Clone(s.earlier), func(q EarlierRequest) bool { return s.isPastRetry(wall, q) })
}

// requestsSoFar returns each client's latest request that may still be retried.
func (s *Slot) requestsSoFar() []EarlierRequest {
	all := s.earlierAt(s.cfg.Clock.now.Wall)
	for i := range s.requests.entries {
		if e := &s.requests.entries[i]; e.batch != 0 {
			all = AddEarlier(all, EarlierRequest{e.id, e.notAfter}, earlierMax)
		}
	}
	return all
}

// mayPredateRestart reports whether a commit may have taken effect before a full cluster restart.
func (s *Slot) mayPredateRestart(now Instant, c *Commit) bool {
	for i := range s.earlier {
		if q := &s.earlier[i]; q.Request.Client == c.Request.Client && c.Request.Seq <= q.Request.Seq {
			return !c.Touch() && !c.Destroy && !s.isLate(now, c.NotAfter) // touches and logouts are safe to repeat
		}
	}
	return false
}
