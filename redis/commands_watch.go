package redis

import (
	"context"
	"fmt"

	"github.com/sessnode/sessnode/redis/internal/parallel"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// WATCH lets a client make EXEC depend on keys that it has read. Other nodes write those keys without telling this one, so the connection
// remembers the version of each, and EXEC compares them as part of its commit.

func watch(ctx context.Context, r *request) error {
	c := &r.conn.client
	if c.batch != nil {
		return protocol.Error("ERR WATCH inside MULTI is not allowed")
	}
	if err := c.watches.add(ctx, r); err != nil {
		c.watches.failed = true // some clients hide the error, and EXEC must not run unguarded
		return err
	}
	r.Reply.OK()
	return nil
}

// watches has the keys that a connection watches.
type watches struct {
	keys      []watchedKey // keys has at most atomicKeysMax keys.
	names     map[name]bool
	sizeBytes int // sizeBytes is the total length of the names.
	memory    share
	failed    bool // failed means that a WATCH has failed, so that EXEC must fail too.
}

// add watches the keys of a WATCH command.
func (w *watches) add(ctx context.Context, r *request) error {
	s, before := r.conn.server, len(w.keys)
	if w.names == nil {
		w.names = map[name]bool{}
	}
	for _, key := range r.Args {
		n := r.name(key)
		if w.names[n] {
			continue
		}
		if w.sizeBytes += len(key); len(w.keys) == atomicKeysMax || w.sizeBytes > s.atomicBytesMax() {
			return protocol.Error(fmt.Sprintf("ERR too many watched keys: the limit is %d, with names of %d bytes together", atomicKeysMax, s.atomicBytesMax()))
		}
		if err := w.memory.cover(w.sizeBytes + len(w.keys)*watchedKeyBytes); err != nil {
			return err
		}
		w.keys, w.names[n] = append(w.keys, watchedKey{name: n}), true
	}
	added := w.keys[before:]
	return parallel.Do(len(added), func(i int) error { return s.keys.watch(ctx, &added[i]) })
}

func unwatch(c *conn, r *request) {
	c.client.unwatch()
	r.Reply.OK()
}

func (c *client) unwatch() {
	c.watches.memory.release()
	c.watches = watches{}
}
