package scsstore

import (
	"context"
	"reflect"
	"runtime"
	"sync"
	"weak"

	"github.com/sessnode/sessnode/client/internal/adapter"
)

// RenewToken deletes the old token, and the request later commits a new one. scs does not tell a store that the two belong together. But
// both calls get a context with the request's session, so the store remembers the deleted token under that session's address.

// request is the address of the session that scs keeps for one request. It is only compared, and never read.
type request *byte

// requestIn returns the request of a context. It is nil without Config.UserKey, or if the context has no session of the manager.
func (s *Store) requestIn(ctx context.Context) request {
	if s.users == nil {
		return nil
	}
	// Load returns its argument if that has a session. It does not lock the session, as all other methods do, and as scs has done before it
	// calls the store. Without a token it cannot fail.
	watched := &watchedContext{Context: ctx}
	loaded, _ := s.manager.Load(watched, "")
	session := reflect.ValueOf(watched.found)
	if loaded != context.Context(watched) || session.Kind() != reflect.Pointer {
		return nil
	}
	return request(session.UnsafePointer())
}

// watchedContext records the value that was last looked up in it. The key of the session is private to scs.
type watchedContext struct {
	context.Context
	found any
}

// Value looks a key up.
func (c *watchedContext) Value(key any) any {
	c.found = c.Context.Value(key)
	return c.found
}

// deletions remembers the sessions that requests have deleted. The zero value is ready for use.
type deletions struct {
	mu sync.Mutex // mu guards all.
	// all does not keep requests alive: an entry is removed when its request is garbage-collected.
	all map[weak.Pointer[byte]]adapter.Former
}

func (d *deletions) add(r request, deleted adapter.Former) {
	key := weak.Make(r)
	d.mu.Lock()
	earlier, isKnown := d.all[key]
	if d.all == nil {
		d.all = make(map[weak.Pointer[byte]]adapter.Former)
	}
	d.all[key] = earlier.Then(deleted)
	d.mu.Unlock()
	if !isKnown {
		runtime.AddCleanup(r, d.remove, key)
	}
}

// The method by returns the session that a request has deleted, if there is one. The request may be nil.
func (d *deletions) by(r request) adapter.Former {
	key := weak.Make(r)
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.all[key]
}

func (d *deletions) forget(r request) { d.remove(weak.Make(r)) }

func (d *deletions) remove(key weak.Pointer[byte]) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.all, key)
}
