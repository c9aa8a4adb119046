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
// serves in another. If that node has stopped, a starting node merges its log and takes over in turn.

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

// awaitedSuccessor says why a node that began to look at some time must not yet take over from successors that it has never met, or returns
// "". Unless they have stopped gracefully, they may only be cut off from the archive, and would have to stop when they reach it again.
func (l *Log) awaitedSuccessor(strangers []*entry, began time.Time) string {
	for _, e := range strangers {
		if until := began.Add(l.cfg.Wait); e.about.Phase != stopped && time.Now().Before(until) {
			return fmt.Sprintf("waiting until %s for %s, which took the cluster over and has not stopped gracefully", until.Format(time.TimeOnly), e.node)
		}
	}
	return ""
}

// errTakenOver tells the operator why a node must not serve beside the writers of some logs.
func errTakenOver(successors []*entry) error {
	return fmt.Errorf("%w: %s took the cluster over from the archive, and this node is no member there, so it would undo logouts: name one of "+
		"them with -join, or stop them and start this node again", ErrRunning, strings.Join(nodesOf(successors), ", "))
}
