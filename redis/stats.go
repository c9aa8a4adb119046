package redis

import (
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// Stats has a server's counters since it was created.
type Stats struct {
	Connections int
	// ConnectionsMax is the limit of Connections; see Config.
	ConnectionsMax int
	Commands       []CommandStats // Commands lists those that were sent at least once, sorted by name.
	// LateWrites counts the stale writes that were dropped because their session had been deleted, or had lost its user.
	LateWrites uint64
	// UnmergedWrites counts the writes under a merge rule that replaced a session, because it could not be merged.
	UnmergedWrites uint64
	// OverwritingWrites counts the writes that replaced a parallel request's changes of entries which no merge rule names.
	OverwritingWrites uint64
	Unknown           uint64 // Unknown counts the calls of unsupported commands.
	// Refused lists the commands that were refused as unknown or at a limit, sorted by name. It excludes the harmless feature probes of
	// clients.
	Refused []Refusal
	// ErrorReplies counts the error replies by their first word, such as LOADING. Unlike Commands, it includes commands that never ran.
	ErrorReplies map[string]uint64
	// RejectedConnections counts the clients that were turned away at ConnectionsMax.
	RejectedConnections uint64

	Subscriptions int // Subscriptions is the current number of subscriptions to channels and patterns.
	// MessageGaps counts how often subscribers may have missed messages or keyspace notifications, as in a failover.
	MessageGaps     uint64
	SlowSubscribers uint64 // SlowSubscribers counts the clients that were disconnected because too many messages waited for them.
}

// CommandStats counts one command. Those between MULTI and EXEC count for themselves.
type CommandStats struct {
	Name   string // Name is in lower case.
	Calls  uint64
	Failed uint64        // Failed counts the Calls that were answered with an error.
	Took   time.Duration // Took is the total time of all Calls, without the time in which replies waited for earlier ones.
}

// tally has the live counters behind CommandStats.
type tally struct {
	calls, failed, nanoseconds atomic.Uint64
	rejected                   atomic.Uint64 // rejected counts the commands that were refused before they ran, which calls leaves out.
}

func (t *tally) add(failed bool, took time.Duration) {
	t.calls.Add(1)
	t.nanoseconds.Add(uint64(took))
	if failed {
		t.failed.Add(1)
	}
}

// Stats returns what the server has counted so far.
func (s *Server) Stats() Stats {
	all := Stats{Connections: s.connections(), LateWrites: s.keys.Counts().StaleWrites, Unknown: s.unknownCommands.Load(), Refused: s.refusals.list()}
	all.ConnectionsMax = s.connectionsMax()
	all.UnmergedWrites = s.keys.Counts().UnmergedWrites
	all.OverwritingWrites = s.keys.Counts().OverwritingWrites
	all.ErrorReplies, all.RejectedConnections = s.errorReplies.byPrefix(), s.traffic.rejectedConns.Load()
	all.Subscriptions, all.MessageGaps, all.SlowSubscribers = s.hub.Subscriptions(), s.hub.Gaps(), s.traffic.slowSubscribers.Load()
	for _, c := range commands {
		if t := &s.tallies[c.index]; t.calls.Load() > 0 {
			all.Commands = append(all.Commands, CommandStats{c.name, t.calls.Load(), t.failed.Load(), time.Duration(t.nanoseconds.Load())})
		}
	}
	slices.SortFunc(all.Commands, func(a, b CommandStats) int { return strings.Compare(a.Name, b.Name) })
	return all
}
