package archivelink

import (
	"context"

	"github.com/sessnode/sessnode/replica"
)

// Archive is a node's store backend that also merges the archived logs of other nodes.
type Archive interface {
	// MustJoin returns an error if the node's cluster is running elsewhere, and the node has no sessions of its own or IsSucceeded. Such a
	// node must not found a cluster, and ends with this error if it finds no member.
	MustJoin() error
	// IsSucceeded reports whether other nodes have taken the cluster over since the node last ran.
	IsSucceeded() bool
	// Attach is called when the node has opened its store. The archive uses the node until the backend is closed.
	Attach(Node)
}

// Node is what an archive needs of a node. Its methods may be called from any goroutine.
type Node interface {
	// View returns the node's present state.
	View() View
	// Now returns the time by the node's clock.
	Now() replica.Instant
	// Commit runs a commit at the primary of its slot.
	Commit(ctx context.Context, c *replica.Commit) (replica.Result, error)
	// Stop makes the node stop serving at once, and end with an error. It does not wait for that.
	Stop(reason error)
}

// View is what a node knows of its cluster at one moment.
type View struct {
	Cluster   uint64 // the id that the node has or remembers; zero: none
	FoundedMS int64  // see store.Members
	Boot      replica.Boot
	Joined    bool // the node is a member of the cluster
	Ready     bool
	Saving    bool             // its disk takes what changes
	Members   []replica.Member // the living ones, the node included
	Missing   []string         // names of members that have failed
}
