package redis

import (
	"slices"
	"sync"
	"time"
)

// advice has the warnings about commands that succeeded, but may not have done what the application expects. Like those about refusals,
// each lasts for refusalWarnPeriod after its last cause.
type advice struct {
	mu sync.Mutex // mu guards byTopic.
	// byTopic is small, because the topics come from the source code and never from a client.
	byTopic map[string]adviceEntry
}

type adviceEntry struct {
	text string
	last time.Time
}

// advise begins or renews the warning about a topic. It calls text and logs the result only when the warning begins.
func (s *Server) advise(topic string, text func() string) {
	if warning, isNew := s.advice.add(topic, text, time.Now()); isNew {
		s.conf.Log.Warn("redis: commands may not do what the application expects", "warning", warning)
	}
}

func (a *advice) add(topic string, text func() string, now time.Time) (warning string, isNew bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byTopic == nil {
		a.byTopic = map[string]adviceEntry{}
	}
	entry := a.byTopic[topic]
	isNew = now.Sub(entry.last) >= refusalWarnPeriod
	if isNew {
		entry.text = text()
	}
	entry.last = now
	a.byTopic[topic] = entry
	return entry.text, isNew
}

// warnings returns the warnings that have not ended, in sorted order.
func (a *advice) warnings(now time.Time) (all []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, entry := range a.byTopic {
		if now.Sub(entry.last) < refusalWarnPeriod {
			all = append(all, entry.text)
		}
	}
	slices.Sort(all)
	return all
}
