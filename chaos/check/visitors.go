package check

import (
	"fmt"
	"slices"
	"time"

	"github.com/sessnode/sessnode/chaos/history"
)

// Visitors says what the visitors of an application noticed of one fault. A request that has failed is no logout.
type Visitors struct {
	LoggedOut     int           `json:"logged_out"`     // LoggedOut counts the visitors who were told that nobody is logged in.
	Mistaken      int           `json:"mistaken"`       // Mistaken counts those who were seen as somebody else.
	LogoutsUndone int           `json:"logouts_undone"` // LogoutsUndone counts the logouts whose cookies worked again.
	Requests      int           `json:"requests"`
	Failed        int           `json:"failed"`
	FailedFor     time.Duration `json:"failed_for"` // FailedFor runs from the start of the first failed request to the end of the last.
}

// mishap is what is wrong with an answer to the question who is logged in.
type mishap int

const (
	noMishap mishap = iota
	loggedOut
	mistaken
	logoutUndone
)

// sighting is an answer to that question.
type sighting struct {
	*history.Operation
	isAfterLogout bool
	mishap        mishap
}

// sightings returns the answers about each login, up to the first wrong one.
func (j *Judge) sightings() (all []sighting) {
	type login struct{ visitor, name string }
	isEnded, isDone := make(map[login]bool), make(map[login]bool)
	for i := range j.h.Operations {
		o := &j.h.Operations[i]
		l := login{o.Session, o.Attr}
		switch {
		case !o.Answered(), isDone[l]:
		case o.Kind == history.Destroy:
			isEnded[l] = true
		case o.Kind == history.Read:
			s := sighting{o, isEnded[l], mishapOf(o, isEnded[l])}
			isDone[l] = s.mishap != noMishap
			all = append(all, s)
		}
	}
	return all
}

func mishapOf(o *history.Operation, isAfterLogout bool) mishap {
	switch {
	case o.Output != "" && o.Output != o.Session:
		return mistaken
	case o.Output != "" && isAfterLogout:
		return logoutUndone
	case o.Output == "" && !isAfterLogout:
		return loggedOut
	}
	return noMishap
}

// application returns the verdicts about the visitors of an application. No fault excuses anything.
func (j *Judge) application() []Verdict {
	logins := &Verdict{Check: "logins are kept"}
	identities := &Verdict{Check: "nobody is seen as somebody else"}
	logouts := &Verdict{Check: "logouts hold"}
	for _, s := range j.sightings() {
		identities.Looked++
		if s.isAfterLogout {
			logouts.Looked++
		} else {
			logins.Looked++
		}
		subject := fmt.Sprintf("at %.1f s, %s", s.Returned.Seconds(), s.Session)
		switch s.mishap {
		case loggedOut:
			logins.violated(subject+" was logged out: "+s.Error, s.Operation)
		case mistaken:
			identities.violated(subject+" was seen as "+s.Output, s.Operation)
		case logoutUndone:
			logouts.violated(subject+" was let in with the cookies from before a logout", s.Operation)
		}
	}
	if logins.Looked == 0 {
		logins.open("no visitor got an answer")
	}
	for _, visitor := range j.sessions {
		isChecked := slices.ContainsFunc(visitor.ops, func(o *history.Operation) bool { return o.Workload == history.LastVisits && o.Answered() })
		if !isChecked {
			logins.open("%s could not be checked after the last fault", visitor.name)
		}
	}
	all := []Verdict{logins.done(), identities.done(), logouts.done()}
	if len(j.limits.Gaps) > 0 {
		all = append(all, j.Available())
	}
	return all
}

// countVisitors fills in FaultGap.Visitors.
func (j *Judge) countVisitors(faults []FaultGap) {
	mishaps := make(map[*history.Operation]mishap)
	for _, s := range j.sightings() {
		mishaps[s.Operation] = s.mishap
	}
	for i := range faults {
		faults[i].Visitors = visitorsOf(j.requestsOf(faults, i), mishaps)
	}
}

// requestsOf returns the requests that ended during the i-th fault, or after it and before another one began.
func (j *Judge) requestsOf(faults []FaultGap, i int) (requests []*history.Operation) {
	f, until := &faults[i].Fault, time.Duration(never)
	for _, next := range faults[i+1:] {
		if next.Fault.From >= j.faultEnd(f) {
			until = next.Fault.From
			break
		}
	}
	for i := range j.h.Operations {
		if o := &j.h.Operations[i]; f.From <= o.Returned && o.Returned < until {
			requests = append(requests, o)
		}
	}
	return requests
}

// visitorsOf counts what happened to some requests, which are in the order of their start.
func visitorsOf(requests []*history.Operation, mishaps map[*history.Operation]mishap) *Visitors {
	v := &Visitors{Requests: len(requests)}
	wasLoggedOut, wasMistaken := make(map[string]bool), make(map[string]bool)
	firstFailure := time.Duration(never)
	for _, o := range requests {
		switch {
		case !o.Answered():
			v.Failed++
			firstFailure = min(firstFailure, o.Invoked)
			v.FailedFor = max(v.FailedFor, o.Returned-firstFailure)
		case mishaps[o] == loggedOut:
			wasLoggedOut[o.Session] = true
		case mishaps[o] == mistaken:
			wasMistaken[o.Session] = true
		case mishaps[o] == logoutUndone:
			v.LogoutsUndone++
		}
	}
	v.LoggedOut, v.Mistaken = len(wasLoggedOut), len(wasMistaken)
	return v
}
