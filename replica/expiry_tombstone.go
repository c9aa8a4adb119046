package replica

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/sessnode/sessnode/internal/model"
)

// tombstones is the compact form of ended sessions that are not in use: a fixed number of bytes each, without pointers, where
// a record takes about 250. A site with a million logouts a day and sessions that may live for a month has thirty million of
// them.
//
// They are sorted by id in two lists: recent, which is short enough for insertions, and old, into which recent is merged when
// it has grown. The zero value is empty.
type tombstones struct {
	old, recent  []tombstone
	origins      []tombOrigin
	sweptAt      int64  // wall-clock time, in milliseconds, of the last sweep
	brief        int    // about how many are brief, see expiry_retention.go
	fingerprints uint64 // of all, combined by XOR, so that anti-entropy need not decode them
}

// tombstone is an ended session whose last commit and last access have the same timestamp.
type tombstone struct {
	id     [tombIDLen]byte
	clock  [8]byte // of the timestamp
	until  [4]byte // minutes since 1970
	ended  [4]byte // Session.EndedAt
	origin [2]byte // index into tombstones.origins
}

// tombOrigin is what many tombstones have in common.
type tombOrigin struct {
	app    string
	boot   Boot // of the timestamp
	ending Ending
	reason Reason
	text   bool // the id is stored as text, padded with zeros, and its length in the last byte; otherwise it is one made by NewID, decoded
}

const (
	// tombIDLen is the size of a decoded id: the 168 bits of its tag and random part.
	tombIDLen = 21
	// tombBytes is the size of a tombstone.
	tombBytes = tombIDLen + 8 + 4 + 4 + 2
	// recent is merged into old when it exceeds tombRecentMin and this share of old: each insertion moves half of it.
	tombRecentMin   = 64
	tombRecentShare = 32
	// tombOriginsMax bounds the origins. An ended session of any other origin stays a record.
	tombOriginsMax = 1 << 16
	// tombSweepEvery is the time between sweeps in milliseconds. Tombstones count as forgotten from the moment they
	// expire.
	tombSweepEvery = int64(15 * time.Minute / time.Millisecond)
)

// minuteMillis is the unit in which tombstones store Session.Until.
const minuteMillis = int64(time.Minute / time.Millisecond)

// roundUpToMinute rounds up a wall-clock time in milliseconds.
func roundUpToMinute(wall int64) int64 {
	return (wall + minuteMillis - 1) / minuteMillis * minuteMillis
}

func (t *tombstones) len() int { return len(t.old) + len(t.recent) }

// sizeBytes returns the memory that the lists take.
func (t *tombstones) sizeBytes() int { return (cap(t.old) + cap(t.recent)) * tombBytes }

// tombID encodes an id for a tombstone; ok is false if the id is too long.
func tombID(id string) (b [tombIDLen]byte, text, ok bool) {
	if WellFormedID(id) {
		var digits [model.TagLen + model.RandomLen]byte
		copy(digits[copy(digits[:], id[:model.TagLen]):], id[model.TagLen+1:])
		if n, err := base64.RawURLEncoding.Decode(b[:], digits[:]); err == nil && n == tombIDLen {
			return b, false, true
		}
	}
	if len(id) >= tombIDLen {
		return b, true, false
	}
	copy(b[:], id)
	b[tombIDLen-1] = byte(len(id))
	return b, true, true
}

// idOf decodes an id that tombID has encoded.
func idOf(b *[tombIDLen]byte, text bool) string {
	if text {
		return string(b[:b[tombIDLen-1]])
	}
	digits := base64.RawURLEncoding.EncodeToString(b[:])
	return digits[:model.TagLen] + "." + digits[model.TagLen:]
}

// add stores an ended session, which must not be there yet. It reports false for one that a tombstone cannot represent.
func (t *tombstones) add(v *Session) bool {
	id, text, ok := tombID(v.Key.ID)
	if !ok || !model.Ended(v) || v.Stamp != v.Touched || len(v.Attrs) > 0 || !v.Born.IsZero() || v.Settings != (Settings{}) || v.Span != 0 ||
		v.Until <= 0 || v.Until%minuteMillis != 0 || v.Until/minuteMillis > 1<<32-1 {
		return false
	}
	origin := t.origin(tombOrigin{v.Key.App, v.Stamp.Boot, v.Ending, v.Reason, text})
	if origin < 0 {
		return false
	}
	s := tombstone{id: id}
	binary.BigEndian.PutUint64(s.clock[:], v.Stamp.Clock)
	binary.BigEndian.PutUint32(s.until[:], uint32(v.Until/minuteMillis))
	binary.BigEndian.PutUint32(s.ended[:], v.EndedAt)
	binary.BigEndian.PutUint16(s.origin[:], uint16(origin))
	t.fingerprints ^= model.Fingerprint(v)
	if s.isBrief() {
		t.brief++
	}
	at, _ := slices.BinarySearchFunc(t.recent, s, tombstone.compare)
	if t.recent = slices.Insert(t.recent, at, s); len(t.recent) > max(tombRecentMin, len(t.old)/tombRecentShare) {
		t.old = t.merged(func(*tombstone) bool { return true })
		t.recent = t.recent[:0]
	}
	return true
}

// origin returns the index of an origin, which it adds if it is new. It returns a negative one if there is no room.
func (t *tombstones) origin(o tombOrigin) int {
	i := slices.Index(t.origins, o)
	if i < 0 && len(t.origins) < tombOriginsMax {
		i = len(t.origins)
		o.app = string([]byte(o.app)) // it may be part of a larger string
		t.origins = append(t.origins, o)
	}
	return i
}

func (s tombstone) compare(other tombstone) int { return bytes.Compare(s.id[:], other.id[:]) }

func (s *tombstone) expiresAt() int64 {
	return int64(binary.BigEndian.Uint32(s.until[:])) * minuteMillis
}

// timestamp returns the timestamp without its incarnation.
func (s *tombstone) stamp() Stamp { return Stamp{Clock: binary.BigEndian.Uint64(s.clock[:])} }

func (s *tombstone) isBrief() bool { return s.expiresAt()-s.stamp().Wall() <= briefMillis }

// merged returns the tombstones of both lists that stay, in order and without spare capacity.
func (t *tombstones) merged(stays func(*tombstone) bool) []tombstone {
	all := make([]tombstone, 0, t.len())
	add := func(s tombstone) {
		if all = append(all, s); !stays(&all[len(all)-1]) {
			all = all[:len(all)-1]
		}
	}
	old := t.old
	for _, s := range t.recent {
		for len(old) > 0 && old[0].compare(s) <= 0 {
			add(old[0])
			old = old[1:]
		}
		add(s)
	}
	for _, s := range old {
		add(s)
	}
	return slices.Clip(all)
}

// dueAt is the wall-clock time of the next sweep, as of wall, in milliseconds; farFuture: there is nothing to sweep.
func (t *tombstones) dueAt(wall int64) int64 {
	switch {
	case t.len() == 0:
		return farFuture
	case wall < t.sweptAt: // the clock was set back
		return wall
	case 2*t.brief >= t.len(): // most go within minutes
		return t.sweptAt + minuteMillis
	}
	return t.sweptAt + tombSweepEvery
}

// sweep removes the tombstones that have expired at a wall-clock time in milliseconds, if drop agrees.
func (t *tombstones) sweep(wall int64, drop func(*tombstone) bool) {
	t.old = t.merged(func(s *tombstone) bool {
		if s.expiresAt() > wall || !drop(s) {
			return true
		}
		t.fingerprints ^= model.Fingerprint(t.session(s))
		return false
	})
	t.recent, t.sweptAt = nil, wall
	t.brief = 0
	for i := range t.old {
		if t.old[i].isBrief() {
			t.brief++
		}
	}
	if t.len() == 0 {
		t.old, t.origins = nil, nil
	}
}

// find returns the session of a key and where its tombstone lies, or nil.
func (t *tombstones) find(key Key) (v *Session, list *[]tombstone, at int) {
	if t.len() == 0 {
		return nil, nil, 0
	}
	id, text, ok := tombID(key.ID)
	if !ok {
		return nil, nil, 0
	}
	for _, list := range []*[]tombstone{&t.recent, &t.old} {
		at, _ := slices.BinarySearchFunc(*list, tombstone{id: id}, tombstone.compare)
		for ; at < len(*list) && (*list)[at].id == id; at++ { // several applications may have the same id
			if o := t.originOf(&(*list)[at]); o.app == key.App && o.text == text {
				return t.session(&(*list)[at]), list, at
			}
		}
	}
	return nil, nil, 0
}

func (t *tombstones) originOf(s *tombstone) *tombOrigin {
	return &t.origins[binary.BigEndian.Uint16(s.origin[:])]
}

func (t *tombstones) session(s *tombstone) *Session {
	o := t.originOf(s)
	stamp := Stamp{Clock: binary.BigEndian.Uint64(s.clock[:]), Boot: o.boot}
	return &Session{
		Key: Key{App: o.app, ID: idOf(&s.id, o.text)}, Stamp: stamp, Touched: stamp, Ending: o.ending, Until: s.expiresAt(),
		Reason: o.reason, EndedAt: binary.BigEndian.Uint32(s.ended[:]),
	}
}

// remove removes the tombstone of a key, and reports whether there was one.
func (t *tombstones) remove(key Key) bool {
	v, list, at := t.find(key)
	if v != nil {
		*list = slices.Delete(*list, at, at+1)
		t.fingerprints ^= model.Fingerprint(v)
	}
	return v != nil
}

// digest returns the digest of the tombstones that have not expired at a wall-clock time. It decodes only the expired ones.
func (t *tombstones) digest(wall int64) cachedDigest {
	d := cachedDigest{sum: t.fingerprints, from: wall, till: math.MaxInt64}
	for _, list := range [][]tombstone{t.old, t.recent} {
		for i := range list {
			if until := list[i].expiresAt(); until > wall {
				d.till = min(d.till, until)
			} else {
				d.sum ^= model.Fingerprint(t.session(&list[i]))
			}
		}
	}
	return d
}

// all yields every ended session, in no order. The tombstones must not change meanwhile.
func (t *tombstones) all() iter.Seq[*Session] {
	return func(yield func(*Session) bool) {
		for _, list := range [][]tombstone{t.old, t.recent} {
			for i := range list {
				if !yield(t.session(&list[i])) {
					return
				}
			}
		}
	}
}

// slotTombstones are the tombstones of a slot.
type slotTombstones struct {
	tombstones
	chargedBytes int // what they count for in slotUsage.sizeBytes
}

// toTombstone replaces the record of an ended session by a tombstone, and reports whether that was possible.
func (s *Slot) toTombstone(r *record) bool {
	if forgotten := r.heapIndex < 0; forgotten || !model.Ended(r.newest) || !s.tombstones.add(r.newest) {
		return false
	}
	r.pack() // remembered requests may refer to the record
	s.removeRecord(r)
	s.chargeTombstones()
	return true
}

// sweepDueAt returns the wall clock time of the next sweep, in milliseconds.
func (s *Slot) sweepDueAt(now Instant) int64 {
	delay := s.forgetDelay().Milliseconds()
	due := s.tombstones.dueAt(now.Wall - delay)
	if s.awaitsOldCopies() && s.hasSpareRoom() { // few would go
		due = max(due, s.tombstones.sweptAt+tombSweepEvery)
	}
	return due + delay
}

// sweepTombstones removes expired tombstones if that is due, and reports whether the budget sufficed.
func (s *Slot) sweepTombstones(now Instant) bool {
	if now.Wall < s.sweepDueAt(now) {
		return true
	}
	wall := now.Wall - s.forgetDelay().Milliseconds()
	if !s.cfg.Upkeep.spend(1 + s.tombstones.len()/tombsPerCost) {
		return false
	}
	s.tombstones.sweep(wall, func(t *tombstone) bool {
		if s.retains(s.tombstones.originOf(t).ending, t.isBrief(), t.stamp()) {
			return false
		}
		if s.cfg.Store != nil {
			s.noteChange(now.Mono, &record{packed: pack(s.tombstones.session(t)), heapIndex: notNumbered}, nil)
		}
		return true
	})
	s.chargeTombstones()
	return true
}

// tombstoneOf returns the ended session of a key from its tombstone, or nil if there is none or it has expired.
func (s *Slot) tombstoneOf(key Key) *Session {
	v, _, _ := s.tombstones.find(key)
	if v == nil || s.cfg.Clock.now.Wall >= v.Until+s.forgetDelay().Milliseconds() && !s.isRetained(v) {
		return nil
	}
	return v
}

// tombsPerRecord is how many tombstones count as one record against Limits.SessionsMax.
const tombsPerRecord = 8

// chargeTombstones updates the usage to what the tombstones take now.
func (s *Slot) chargeTombstones() {
	grown := s.tombstones.len()*tombBytes - s.tombstones.chargedBytes
	s.tombstones.chargedBytes += grown
	s.usage.sizeBytes += grown
	if s.cfg.Memory != nil {
		s.cfg.Memory.sessionBytes += grown
	}
}
