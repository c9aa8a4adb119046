package archive

import (
	"fmt"
	"strings"
	"time"
)

// Nodes that start from the logs of others take the cluster over, as those of a standby site do. The former nodes may come back with their
// disks, or may only have been cut off. They must not serve beside their successors, because they lack the logouts since.
//
// So each manifest has the time of the last takeover that its writer has taken part in, and members copy the latest from each other. A node
// that finds a later one in the log of a running node must be in one cluster with that node: it founds none of its own, and stops if it
// serves in another. Its disk remembers that. Only if it has never given way, and its successors have stopped gracefully, does a starting node
// merge their logs and take over in turn.

// latestTakeover returns the latest manifest.TakenOverMS of some logs.
func latestTakeover(logs []*entry) (ms int64) {
	for _, e := range logs {
		ms = max(ms, e.about.TakenOverMS)
	}
	return ms
}

// takeOver records that this node continues the cluster of some logs. The result is later than theirs whatever the clocks say.
func (l *Log) takeOver(logs []*entry) {
	l.shareTakeover(max(latestTakeover(logs)+1, time.Now().UnixMilli()))
}

// shareTakeover records a takeover of the cluster that this node belongs to, unless it knows of a later one.
func (l *Log) shareTakeover(ms int64) {
	if ms > l.takenOver() {
		l.announce(func() { l.takenOverMS = max(l.takenOverMS, ms) })
	}
}

func (l *Log) takenOver() (ms int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.takenOverMS
}

// isSuccessor reports whether the writer of a log has taken part in a takeover that this node has not.
func (l *Log) isSuccessor(e *entry) bool { return e.about.TakenOverMS > l.takenOver() }

// giveWay keeps a starting node from bootstrapping, also after later starts, until it has joined its successors.
func (l *Log) giveWay(successors []string) {
	l.saveNote(note{Successors: successors})
	l.mustJoin, l.isSucceeded = errTakenOver(successors), true
	l.announce(func() { l.isProvisional = true })
}

// stopFor returns the error with which a serving node stops for the writers of some logs.
func (l *Log) stopFor(successors []*entry) error {
	if l.cfg.Site != nil {
		return l.yield(latestTakeover(successors), successors[0].node)
	}
	l.saveNote(note{Successors: nodesOf(successors)})
	return errTakenOver(nodesOf(successors))
}

// errTakenOver tells the operator why a node must not serve beside its successors.
func errTakenOver(successors []string) error {
	return fmt.Errorf("%w: %s took the cluster over from the archive, and this node is no member there, so it would undo logouts: name one of "+
		"them with -join, or stop them and start this node with an empty disk", ErrRunning, strings.Join(successors, ", "))
}
