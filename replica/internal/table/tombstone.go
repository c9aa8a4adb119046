package table

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/sessnode/sessnode/internal/session/model"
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
	sweptAt      int64  // sweptAt is the wall-clock time of the last sweep.
	brief        int    // brief estimates how many tombstones last no longer than BriefMillis.
	fingerprints uint64 // fingerprints is the XOR of all fingerprints, so that anti-entropy need not decode the tombstones.
}

// tombstone is an ended session whose last commit and last access have the same timestamp.
type tombstone struct {
	id     [tombIDLen]byte
	clock  [8]byte // clock is the Clock of the session's timestamp.
	until  [4]byte // until is Session.Until in minutes since 1970.
	ended  [4]byte // ended is Session.EndedAt.
	origin [2]byte // origin is an index into tombstones.origins.
}

// tombOrigin is what many tombstones have in common.
type tombOrigin struct {
	app    string
	boot   model.Boot // boot is the Boot of the session's timestamp.
	ending model.Ending
	reason model.Reason
	text   bool // text means that the id is padded text with its length in the last byte, not a decoded result of NewID.
}

const (
	// tombIDLen is the size of a decoded id: the 168 bits of its tag and random part.
	tombIDLen = 21
	// TombstoneBytes is the size of a tombstone.
	TombstoneBytes = tombIDLen + 8 + 4 + 4 + 2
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

// RoundUpToMinute rounds up a wall-clock time in milliseconds.
func RoundUpToMinute(wall int64) int64 {
	return (wall + minuteMillis - 1) / minuteMillis * minuteMillis
}

// BriefMillis is the longest time from the last commit of a session to the end of a brief tombstone.
const BriefMillis = 5 * minuteMillis

// farFuture is a wall-clock time that never comes, and to which delays can be added without an overflow.
const farFuture = 1 << 48

// FitsTombstone reports whether the end of a session with this id can be kept in TombstoneBytes.
func FitsTombstone(id string) bool {
	_, _, ok := tombID(id)
	return ok
}

// SweepDueAt returns the wall-clock time of the next Sweep. Sweeps are rarer while most tombstones are retained.
func (t *Table) SweepDueAt(wall int64, retaining bool) int64 {
	if retaining {
		return max(t.tombstones.dueAt(wall), t.tombstones.sweptAt+tombSweepEvery)
	}
	return t.tombstones.dueAt(wall)
}

// Sweep removes the compact tombstones that have expired and are not retained, and passes each to gone, unless that is nil. It reports
// whether the budget sufficed.
func (t *Table) Sweep(wall int64, spend Budget, retains func(ending model.Ending, brief bool, stamp model.Stamp) bool, gone func(*Record)) bool {
	before := t.tombstones.len()
	if !spend(1 + before/visitsPerCost) {
		return false
	}
	t.tombstones.sweep(wall, func(s *tombstone) bool {
		if retains(t.tombstones.originOf(s).ending, s.isBrief(), s.stamp()) {
			return false
		}
		if gone != nil {
			gone(Detached(t.tombstones.session(s)))
		}
		return true
	})
	t.grow((t.tombstones.len()-before)*TombstoneBytes, 0)
	return true
}

func (t *tombstones) len() int { return len(t.old) + len(t.recent) }

// tombID encodes an id for a tombstone; ok is false if the id is too long.
func tombID(id string) (b [tombIDLen]byte, text, ok bool) {
	if model.WellFormedID(id) {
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
func (t *tombstones) add(v *model.Session) bool {
	id, text, ok := tombID(v.Key.ID)
	if !ok || !model.Ended(v) || v.Stamp != v.Touched || len(v.Attrs) > 0 || !v.Born.IsZero() || v.Settings != (model.Settings{}) || v.Span != 0 ||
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
	t.recent = slices.Insert(t.recent, at, s)
	if len(t.recent) > max(tombRecentMin, len(t.old)/tombRecentShare) {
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

// stamp returns the timestamp without its incarnation.
func (s *tombstone) stamp() model.Stamp {
	return model.Stamp{Clock: binary.BigEndian.Uint64(s.clock[:])}
}

func (s *tombstone) isBrief() bool { return s.expiresAt()-s.stamp().Wall() <= BriefMillis }

// merged returns the tombstones of both lists that stay, in order and without spare capacity.
func (t *tombstones) merged(stays func(*tombstone) bool) []tombstone {
	all := make([]tombstone, 0, t.len())
	add := func(s tombstone) {
		all = append(all, s)
		if !stays(&all[len(all)-1]) {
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

// dueAt is the wall-clock time of the next sweep, as of wall, or farFuture if there is nothing to sweep.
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
func (t *tombstones) find(key model.Key) (v *model.Session, list *[]tombstone, at int) {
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

func (t *tombstones) session(s *tombstone) *model.Session {
	o := t.originOf(s)
	stamp := model.Stamp{Clock: binary.BigEndian.Uint64(s.clock[:]), Boot: o.boot}
	return &model.Session{
		Key: model.Key{App: o.app, ID: idOf(&s.id, o.text)}, Stamp: stamp, Touched: stamp, Ending: o.ending, Until: s.expiresAt(),
		Reason: o.reason, EndedAt: binary.BigEndian.Uint32(s.ended[:]),
	}
}

// remove removes the tombstone of a key, and reports whether there was one.
func (t *tombstones) remove(key model.Key) bool {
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
func (t *tombstones) all() iter.Seq[*model.Session] {
	return func(yield func(*model.Session) bool) {
		for _, list := range [][]tombstone{t.old, t.recent} {
			for i := range list {
				if !yield(t.session(&list[i])) {
					return
				}
			}
		}
	}
}
