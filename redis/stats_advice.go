package redis

import (
	"slices"
	"strings"
	"sync"
	"time"
)

// advice has the warnings about commands that succeeded, but may not have done what the application expects. Like those about refusals,
// each lasts for refusalWarnPeriod after its last cause.
type advice struct {
	mu sync.Mutex // mu guards byTopic.
	// byTopic is small, because the topics come from the source code, or are admitted by hasRoom.
	byTopic map[string]adviceEntry
}

type adviceEntry struct {
	text string
	last time.Time
}

// Advice returns the current warnings about keys and commands that work, but may not do what the application expects. After
// [Server.TakeOver], they name the imported keys that look like sessions and match no rule.
func (s *Server) Advice() []string { return s.advice.warnings(time.Now()) }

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

// hasRoom reports whether a topic has a warning, or fewer than limit topics of its family have one. It forgets those that have ended.
func (a *advice) hasRoom(topic, family string, limit int, now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	others := 0
	for other, entry := range a.byTopic {
		switch {
		case now.Sub(entry.last) >= refusalWarnPeriod:
			delete(a.byTopic, other)
		case other == topic:
			return true
		case strings.HasPrefix(other, family):
			others++
		}
	}
	return others < limit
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
