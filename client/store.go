package client

import (
	"context"

	"github.com/sessnode/sessnode/replica"
)

// Store keeps sessions. A [Client] is a store over the network, a node in the same process is another.
//
// A refusal is an error in which [errors.Is] finds a [replica.Status], and the Result carries that status too. Any
// other error means that no answer came: the context ended, or the store was closed.
type Store interface {
	// Load reads a session as of its last durable commit. The session in the result must not be modified.
	Load(ctx context.Context, l *replica.Load) (replica.Result, error)
	// Commit applies a change completely or not at all. An implementation fills in a missing Request id and NotAfter time,
	// and does not retain c.
	Commit(ctx context.Context, c *replica.Commit) (replica.Result, error)
}

// Locker is a [Store] with locks on sessions. [Acquire] is easier to use.
type Locker interface {
	// Lock acquires, renews or releases a session's lock. An implementation fills in a missing Request id and NotAfter
	// time, and does not retain l.
	Lock(ctx context.Context, l *replica.Lock) (replica.Result, error)
}

// Lister is a [Store] that can list its sessions. [Sessions] is easier to use.
type Lister interface {
	// Slots returns the number of slots.
	Slots(ctx context.Context) (int, error)
	// List lists the sessions of one slot.
	List(ctx context.Context, l *replica.List) (replica.Result, error)
}

// AppDefault is the application of sessions for which none is configured.
const AppDefault = "default"

// appNamer is implemented by stores that were opened for one application.
type appNamer interface{ App() string }

// appOf returns the default application of a manager over store.
func appOf(store Store) string {
	if n, ok := store.(appNamer); ok && n.App() != "" {
		return n.App()
	}
	return AppDefault
}

// answer returns what a store has returned, with the error of errorOf.
func answer(res replica.Result, err error) (replica.Result, error) { return res, errorOf(&res, err) }

// errorOf returns the status of a Result as an error if the store returned none. Earlier versions of [Store] allowed that, and
// programs have such stores.
func errorOf(res *replica.Result, err error) error {
	if err != nil {
		return err
	}
	return res.Err()
}
