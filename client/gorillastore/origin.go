package gorillastore

import (
	"runtime"
	"sync"
	"weak"

	"github.com/gorilla/sessions"
)

// origins remembers the stored state of sessions while they are in use. A sessions.Session has no field for it, and may
// be saved with another request than the one that loaded it.
type origins struct {
	mu sync.Mutex // mu guards all.
	// all does not keep sessions alive: an entry is removed when its session is garbage-collected.
	all map[weak.Pointer[sessions.Session]]origin
}

func (o *origins) set(session *sessions.Session, from origin) {
	key := weak.Make(session)
	o.mu.Lock()
	_, known := o.all[key]
	if o.all == nil {
		o.all = make(map[weak.Pointer[sessions.Session]]origin)
	}
	o.all[key] = from
	o.mu.Unlock()
	if !known {
		runtime.AddCleanup(session, o.forget, key)
	}
}

// The method of returns a session's origin, which is zero if this store has neither loaded nor saved the session.
func (o *origins) of(session *sessions.Session) origin {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.all[weak.Make(session)]
}

func (o *origins) forget(key weak.Pointer[sessions.Session]) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.all, key)
}
