package replica

import (
	"cmp"
	"hash/maphash"
	"iter"
	"slices"
	"time"

	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/replica/internal/hashindex"
)

// records finds the records of a slot by key.
type records struct {
	index hashindex.Index[recordNumber]
	table *recordTable
}

func (s *records) len() int { return s.index.Len() }

// find returns the record of a key, or nil. An off-heap record moves to the heap.
func (s *records) find(key Key) *record { return s.table.at(s.number(key)) }

// look is find for reading only. For an off-heap record it returns a copy.
func (s *records) look(key Key) *record { return s.table.look(s.number(key)) }

// lookHead is look for a caller that needs no attributes.
func (s *records) lookHead(key Key) *record { return s.table.lookHead(s.number(key)) }

func (s *records) number(key Key) recordNumber {
	return s.index.Find(hashKey(key), func(n recordNumber) bool { return s.table.hasKey(n, key) })
}

// put adds a record. Its key must not be there yet.
func (s *records) put(key Key, r *record) { s.index.Add(hashKey(key), s.table.add(r)) }

// remove removes a record, which must be there and in no list.
func (s *records) remove(r *record) {
	s.index.Remove(hashKey(r.key()), s.table.number(r))
	s.table.remove(r)
}

// all yields every record to be read only, in no order. No record may be added or removed meanwhile.
func (s *records) all() iter.Seq[*record] { return s.each(s.table.look) }

// heads is all for a caller that needs no attributes.
func (s *records) heads() iter.Seq[*record] { return s.each(s.table.lookHead) }

func (s *records) each(look func(recordNumber) *record) iter.Seq[*record] {
	return func(yield func(*record) bool) {
		for n := range recordNumber(len(s.table.all)) {
			if r := look(n); r != nil && !yield(r) {
				return
			}
		}
	}
}

// hashSeed is random, so that clients cannot choose keys with equal hashes.
var hashSeed = maphash.MakeSeed()

func hashKey(k Key) uint64 {
	return maphash.String(hashSeed, k.ID) ^ 31*maphash.String(hashSeed, k.App)
}

// find returns the record of a key for reading, or nil. For a tombstone, or an off-heap record, it is a copy.
func (s *Slot) find(key Key) *record {
	if r := s.records.look(key); r != nil {
		return r
	}
	return s.findTombstone(key)
}

// findHead is find for a caller that needs no attributes.
func (s *Slot) findHead(key Key) *record {
	if r := s.records.lookHead(key); r != nil {
		return r
	}
	return s.findTombstone(key)
}

func (s *Slot) findTombstone(key Key) *record {
	if v := s.tombstoneOf(key); v != nil {
		return &record{packed: pack(v), heapIndex: notNumbered}
	}
	return nil
}

// lookup returns the record of a key, unpacked, or nil. For a tombstone it is a copy, which says only that the session
// has ended.
func (s *Slot) lookup(key Key) *record { return s.lookupAt(s.records.number(key), key) }

// lookupAt is lookup for a caller that has the number of the key.
func (s *Slot) lookupAt(n recordNumber, key Key) *record {
	if r := s.records.table.at(n); r != nil {
		s.unpack(r)
		return r
	}
	if v := s.tombstoneOf(key); v != nil {
		return &record{versions: &versions{durable: v, newest: v}, heapIndex: notNumbered, accessed: neverAccessed}
	}
	return nil
}

// recordOf returns the record of a key, unpacked. If there is none it makes one, from the tombstone of the key or
// without versions.
func (s *Slot) recordOf(key Key) *record {
	if r := s.records.find(key); r != nil {
		s.unpack(r)
		return r
	}
	v := s.tombstoneOf(key)
	if s.tombstones.remove(key) {
		s.chargeTombstones()
	}
	r := &record{heapIndex: notNumbered, accessed: neverAccessed}
	s.records.put(key, r)
	s.setUnpacked(r, v)
	r.ownKey.hold(key)
	return r
}

// neverAccessed lies before every access, also before those that are older than this incarnation's clock.
const neverAccessed time.Duration = -1 << 62

// mergePart merges a part that another node made into the session that it belongs to.
func (s *Slot) mergePart(now Instant, p *Part) *record {
	r := s.recordOf(p.Session.Key)
	before, base := r.durable, r.newest
	if predates(base, p.Session) { // this node has kept the tombstone longer than its primary
		base = nil
	}
	r.setDurable(model.Bare(Merge(base, p.Session)))
	s.reindex(r, before, r.durable)
	s.cfg.Clock.Observe(r.newest.Touched)
	s.newest = Later(s.newest, p.Session.Touched)
	s.schedule(now, r, p)
	return r
}

// schedule updates the usage and the expiry of a record whose newest version has changed by a part.
func (s *Slot) schedule(now Instant, r *record, p *Part) {
	r.inStore = r.inStore && len(p.Session.Attrs) == 0
	s.charge(r)
	s.noteChange(now.Mono, r, p)
	if model.Ended(r.newest) {
		s.upkeep.expiry.schedule(r, forgetAt(r.newest, now))
	} else {
		s.upkeep.expiry.schedule(r, s.dueAt(now, r, r.newest))
	}
}

// forget removes a record from the slot, and from the store.
func (s *Slot) forget(r *record) {
	s.removeRecord(r)
	s.noteChange(s.cfg.Clock.now.Mono, r, nil)
}

// removeRecord removes a record from the slot.
func (s *Slot) removeRecord(r *record) {
	s.reindex(r, r.durableIn(&Session{}), nil)
	s.upkeep.expiry.remove(r)
	s.recharge(r, 0, 0, usage{})
	s.records.remove(r)
}

// held returns every record in the order of keys, as findHead does.
func (s *Slot) held() []*record {
	all := slices.AppendSeq(make([]*record, 0, s.Known()), s.records.heads())
	for v := range s.tombstones.all() {
		all = append(all, &record{packed: pack(v), heapIndex: notNumbered})
	}
	slices.SortFunc(all, func(a, b *record) int { return model.CompareKeys(a.key(), b.key()) })
	return all
}

// keys returns every key in order. They are copies, which do not keep old versions of sessions in memory.
func (s *Slot) keys() []Key {
	all := s.held()
	keys := make([]Key, 0, len(all))
	for _, r := range all {
		keys = append(keys, model.CloneKey(r.key()))
	}
	return keys
}

// keysToSend returns every key. Cold sessions are sorted by disk location, because adjacent ones are read fastest.
func (s *Slot) keysToSend() []Key {
	type placed struct {
		key Key
		at  StoredAt
	}
	all := make([]placed, 0, s.Known())
	for r := range s.records.heads() {
		p := placed{key: model.CloneKey(r.key())}
		if s.hasCold {
			p.at = r.storedAt()
		}
		all = append(all, p)
	}
	for v := range s.tombstones.all() {
		all = append(all, placed{key: model.CloneKey(v.Key)})
	}
	if s.hasCold {
		slices.SortFunc(all, func(a, b placed) int { return cmp.Or(a.at.Compare(b.at), model.CompareKeys(a.key, b.key)) })
	}
	keys := make([]Key, len(all))
	for i, p := range all {
		keys[i] = p.key
	}
	return keys
}

// roomTaken returns what counts against Limits.SessionsMax.
func (s *Slot) roomTaken() int { return s.records.len() + s.tombstones.len()/tombsPerRecord }
