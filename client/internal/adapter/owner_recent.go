package adapter

import "sync"

// generationMax is the number of sessions in one generation of recentOwners.
const generationMax = 16384

// recentOwners remembers the owners of the sessions that this process has used last, by their ids. When the young generation is full, it
// replaces the old one. The zero value is ready for use.
type recentOwners struct {
	mu         sync.Mutex // mu guards young and old.
	young, old map[string]Owner
}

func (r *recentOwners) set(id string, o Owner) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.young == nil || len(r.young) == generationMax {
		r.young, r.old = map[string]Owner{}, r.young
	}
	r.young[id] = o
}

func (r *recentOwners) get(id string) (Owner, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	o, ok := r.young[id]
	if !ok {
		o, ok = r.old[id]
	}
	return o, ok
}
