package keyspace

import "context"

// Caller says on whose behalf a step or a transaction runs.
type Caller struct {
	App     string
	Command string // Command is the command's name in lower case.
	Client  *Client
	Pacer   Pacer
}

// Client is what the key space knows of one client. The rules on stale writes judge a write by what its client has read before.
type Client struct {
	Host  string // Host is the client's address, for the log.
	reads connReads
}

// Pacer lets the owner of a client limit the memory and the goroutines that its commands take.
type Pacer interface {
	// TryTurn takes a turn to read or write a large key, if one is free. AwaitTurn waits for one, and EndTurn gives it back.
	TryTurn() bool
	AwaitTurn(ctx context.Context) error
	EndTurn()
	// Later calls work, in the background if it can.
	Later(ctx context.Context, work func(context.Context))
}

// NewClient returns a client, which its owner must close.
func (s *Space) NewClient(host string) *Client {
	return &Client{Host: host, reads: connReads{total: &s.reads}}
}

// Close forgets what the client has read. None of its commands may be in flight.
func (c *Client) Close() { c.reads.close() }

const (
	// largeReadBytes is the memory of a loaded key above which a command needs a turn.
	largeReadBytes = 256 << 10
	// batchReplyBytes is the memory of replies at which no further command shares a commit.
	batchReplyBytes = 1 << 20
	// ItemBytes is the memory of a field or key name in a list, besides its text.
	ItemBytes = 48
)

// isLarge reports whether the loaded part of a key exceeds largeReadBytes.
func (f *Found) isLarge() bool {
	if f.Session == nil {
		return false
	}
	attrs := f.Session.Attrs
	sizeBytes := len(attrs) * ItemBytes
	for i := 0; i < len(attrs) && sizeBytes <= largeReadBytes; i++ {
		sizeBytes += len(attrs[i].Name) + len(attrs[i].Value)
	}
	return sizeBytes > largeReadBytes
}

// takeReadTurn takes a turn to build a reply from a large key, which the caller must end unless there is an error. If it has to wait, it
// frees the key meanwhile and loads it again.
func (s *Space) takeReadTurn(ctx context.Context, st *Step, f *Found) (err error) {
	pacer := st.By.Pacer
	if pacer.TryTurn() {
		return nil
	}
	*f = Found{Name: f.Name}
	if err := pacer.AwaitTurn(ctx); err != nil {
		return err
	}
	*f, err = s.awaitIntent(ctx, f.Name, selectionOf(st), true)
	if err != nil {
		pacer.EndTurn()
	}
	return err
}
