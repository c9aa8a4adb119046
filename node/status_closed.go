package node

import (
	"strings"
	"time"

	"github.com/sessnode/sessnode/replica"
)

// A closed slot refuses its requests, often hundreds in a second. The log therefore has one line when the first slot closes, and one when
// the last has opened again. The status has the details in between.

// closedCheckedEvery is how often a node looks for closed slots.
const closedCheckedEvery = 500 * time.Millisecond

// closedWatch records what the log has said about closed slots. Its times are values of Instant.Mono.
type closedWatch struct {
	due      time.Duration
	isClosed bool
	since    time.Duration
}

// logClosedSlots logs the beginning and the end of a time with closed slots. Node.mu is held.
func (n *Node) logClosedSlots(now replica.Instant) {
	w := &n.telemetry.closed
	w.due = now.Mono + closedCheckedEvery
	slots, reason := n.closedSlots(now)
	switch {
	case slots > 0 && !w.isClosed:
		w.isClosed, w.since = true, now.Mono
		n.log.Warn("slots are closed", "slots", slots, "reason", reason, "remedy", "see 'sessnode status'")
	case slots == 0 && w.isClosed && n.allSlotsAreLed():
		w.isClosed = false
		n.log.Info("slots are open again", "closed_for", (now.Mono - w.since).Round(100*time.Millisecond))
	}
}

// closedSlots returns how many slots this node refuses requests for, and why. Node.mu is held.
func (n *Node) closedSlots(now replica.Instant) (slots int, reason string) {
	if n.core.Cluster() == 0 { // The node reports by itself what it waits for.
		return 0, ""
	}
	guard, wait := n.core.GuardState(now), n.core.Wait(now)
	switch {
	case guard.CutOff != "":
		return n.cfg.Slots, "guard: " + guard.CutOff
	case guard.WaitingSlots > 0:
		return guard.WaitingSlots, "guard: no replica is in reach: waiting for " + strings.Join(guard.Awaited, ", ")
	case wait.Slots > 0:
		return wait.Slots, "no copy is in reach: waiting up to " + wait.Left.Round(time.Second).String() + " for " + wait.Names()
	}
	return 0, ""
}

// allSlotsAreLed reports whether every slot has a live primary. A slot whose wait has ended stays closed until an election has given it
// one. Node.mu is held.
func (n *Node) allSlotsAreLed() bool {
	for slot := range uint32(n.cfg.Slots) {
		if _, isAlive := n.core.Member(n.core.Claim(slot).Primary); !isAlive {
			return false
		}
	}
	return true
}
