package redis

import "context"

// caller says on whose behalf a step or a transaction runs.
type caller struct {
	app     string
	command string // command is the command's name in lower case.
	client  *keyClient
}

// keyClient is what the key space knows of one client. The rules on stale writes judge a write by what its client has read before.
type keyClient struct {
	Host  string // Host is the client's address, for the log.
	Pacer pacer
	reads connReads
}

// pacer lets the owner of a client limit the memory and the goroutines that its commands take.
type pacer interface {
	// TryTurn takes a turn to build a reply from a large key, if one is free. AwaitTurn waits for one, and EndTurn gives it back.
	TryTurn() bool
	AwaitTurn(ctx context.Context) error
	EndTurn()
	// Later calls work, in the background if it can.
	Later(ctx context.Context, work func(context.Context))
}

// newClient returns a client, which its owner must close.
func (s *keySpace) newClient(host string, pacer pacer) *keyClient {
	return &keyClient{Host: host, Pacer: pacer, reads: connReads{total: &s.reads}}
}

// close forgets what the client has read. None of its commands may be in flight.
func (c *keyClient) close() { c.reads.close() }

const (
	// largeReadBytes is the memory of a loaded key above which its reader needs a turn.
	largeReadBytes = 256 << 10
	// batchReplyBytes is the memory of replies at which no further command shares a commit.
	batchReplyBytes = 1 << 20
	// itemBytes is the memory of a field or key name in a list, besides its text.
	itemBytes = 48
)

// isLarge reports whether the loaded part of a key exceeds largeReadBytes.
func (f *found) isLarge() bool {
	if f.Session == nil {
		return false
	}
	attrs := f.Session.Attrs
	sizeBytes := len(attrs) * itemBytes
	for i := 0; i < len(attrs) && sizeBytes <= largeReadBytes; i++ {
		sizeBytes += len(attrs[i].Name) + len(attrs[i].Value)
	}
	return sizeBytes > largeReadBytes
}

// takeReadTurn takes a turn to build a reply from a large key, which the caller must end unless there is an error. If it has to wait, it
// frees the key meanwhile and loads it again.
func (s *keySpace) takeReadTurn(ctx context.Context, st *step, f *found) (err error) {
	pacer := st.by.client.Pacer
	if pacer.TryTurn() {
		return nil
	}
	*f = found{name: f.name}
	if err := pacer.AwaitTurn(ctx); err != nil {
		return err
	}
	*f, err = s.awaitIntent(ctx, f.name, selectionOf(st), true)
	if err != nil {
		pacer.EndTurn()
	}
	return err
}
