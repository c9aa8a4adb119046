package replica

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/sessnode/sessnode/internal/model"
)

// When memory runs short, sessions that were unused for long become cold: their attribute values are evicted, and exist only
// on disk. Names and timestamps stay in memory, so merging, comparing and expiring need no disk reads. An operation that
// needs the values requests them with Effects.Wanted, and continues when they arrive.

// StoredAt is the location of a session on disk; zero: none.
type StoredAt struct{ File, Offset, Size uint32 }

// Wanted is a request to read a cold session's values from disk. [Slot.Warm] delivers them.
type Wanted struct {
	Slot uint32
	Key  Key
	At   StoredAt
	Soon bool // Soon means that a client waits. Otherwise the read is for another node.
}

// wantAgainAfter is how long a read from disk may take before it is requested again.
const wantAgainAfter = time.Second

// Compare orders locations by file and offset.
func (at StoredAt) Compare(other StoredAt) int {
	return cmp.Or(cmp.Compare(at.File, other.File), cmp.Compare(at.Offset, other.Offset))
}

// reader is the purpose for which a cold session is read. If there are several, the highest counts.
type reader uint8

const (
	noReader  reader = iota
	forScan          // forScan is a client that reads every session once.
	forNode          // forNode is another node.
	forClient        // forClient is a client that is likely to come again.
)

// readerOf returns the purpose for which a request reads values; noReader if it needs none.
func readerOf(m *Request) reader {
	switch l := m.Load; {
	case l != nil:
		return l.reader()
	case m.Lock != nil && !m.Lock.Release, m.Commit != nil && !m.Commit.Destroy && !m.Commit.Touch():
		return forClient
	}
	return noReader
}

// reader tells the loads of an export, and of SCAN and KEYS, from the others.
func (l *Load) reader() reader {
	if l.Peek && (l.Deleted || l.Only != nil && len(l.Only.Names) == 0) {
		return forScan
	}
	return forClient
}

// want records when a session was requested from disk, and for which purpose.
type want struct {
	since  time.Duration // since is the Instant.Mono of the first request.
	at     time.Duration // at is the Instant.Mono of the last request.
	soon   bool          // soon is Wanted.Soon of the last request.
	reader reader
}

// AtHand reports whether a request can run now: its session's values are in memory, and there is room for what it adds. It
// requests missing values from disk once there is room for them.
func (s *Slot) AtHand(now Instant, m *Request, fx *Effects) bool {
	if s.waitsForRoom(m) || s.awaitsContents(now, m, fx) {
		return false
	}
	if !s.hasCold || readerOf(m) == noReader {
		return true
	}
	r := s.records.find(m.Key())
	return r == nil || s.isWarmFor(now, r, readerOf(m), fx)
}

// isWarm reports whether a record has all values in memory. If not, it asks for them on behalf of another node.
func (s *Slot) isWarm(now Instant, r *record, fx *Effects) bool {
	return s.isWarmFor(now, r, forNode, fx)
}

// isWarmFor is isWarm for any reader.
func (s *Slot) isWarmFor(now Instant, r *record, purpose reader, fx *Effects) bool {
	if r.versions == nil && !r.isCold() {
		return true
	}
	if r.heapIndex == notNumbered { // a copy of an off-heap record
		r = cmp.Or(s.records.find(r.key()), r)
	}
	s.unpack(r)
	if !r.isCold() {
		return true
	}
	key, soon := model.CloneKey(r.key()), purpose != forNode
	w, asked := s.wanted[key]
	if !asked {
		w.since = now.Mono
	}
	if !asked || now.Mono-w.at > wantAgainAfter || soon && !w.soon {
		w.at, w.soon = now.Mono, soon
		fx.Wanted = append(fx.Wanted, Wanted{s.num, key, r.at, soon})
	}
	if s.wanted == nil {
		s.wanted = map[Key]want{}
	}
	if purpose == forClient && w.reader != forClient {
		s.cfg.Memory.countArriving(model.ColdBytes(r.newest))
	}
	w.reader = max(w.reader, purpose)
	s.wanted[key] = w
	return false
}

// areWarm is isWarm for the sessions that parts from another node belong to.
func (s *Slot) areWarm(now Instant, parts []Part, fx *Effects) bool {
	all := true
	for i := range parts {
		if v := parts[i].Session; v != nil {
			r := s.records.find(v.Key)
			all = (r == nil || s.isWarm(now, r, fx)) && all
		}
	}
	return all
}

// HasCold reports whether the values of some sessions may be only on disk.
func (s *Slot) HasCold() bool { return s.hasCold }

// ColdAt returns the disk location of a cold session; false if its values are in memory, or it is gone.
func (s *Slot) ColdAt(key Key) (StoredAt, bool) {
	r := s.records.lookHead(key)
	if r == nil || !r.isCold() {
		return StoredAt{}, false
	}
	return r.storedAt(), true
}

// Warm delivers the version that was read from disk for w; nil if it cannot be read. It returns false if the values are lost
// on this node, and then asks the other replicas for them.
func (s *Slot) Warm(now Instant, w Wanted, stored *Session, fx *Effects) bool {
	r := s.records.find(w.Key)
	if r != nil {
		s.unpack(r)
	}
	if r == nil || !r.isCold() {
		delete(s.wanted, w.Key)
		return true
	}
	if r.at != w.At { // log compaction has moved it since
		purpose := cmp.Or(s.wanted[w.Key].reader, forNode)
		delete(s.wanted, w.Key)
		s.isWarmFor(now, r, purpose, fx)
		return true
	}
	if stored != nil && s.fill(r, stored) {
		s.resumeWaiting(now, w.Key, fx)
		return true
	}
	for _, b := range s.claim.Replicas() {
		if b != s.cfg.Clock.Boot {
			fx.send(b, &Fetch{Slot: s.num, Key: w.Key})
		}
	}
	return false
}

// heldChunk is a chunk of an offer that needs cold sessions.
type heldChunk struct {
	from  Boot
	m     *Offer
	since time.Duration // since is an Instant.Mono.
}

// hold keeps a chunk until the sessions that it needs are warm.
func (s *Slot) hold(now Instant, from Boot, m *Offer) {
	p := &s.primary
	p.heldChunks = slices.DeleteFunc(p.heldChunks, func(h heldChunk) bool { return h.from == from })
	p.heldChunks = append(p.heldChunks, heldChunk{from, m, now.Mono})
}

// retryHeldChunks retries chunks that have waited too long. Their session may have been removed, or warmed by a later commit,
// and then no read from disk resumes them.
func (s *Slot) retryHeldChunks(now Instant, fx *Effects) {
	if len(s.primary.heldChunks) == 0 || now.Mono-s.primary.heldChunks[0].since <= wantAgainAfter {
		return
	}
	maps.DeleteFunc(s.wanted, func(key Key, _ want) bool {
		r := s.records.find(key)
		return r == nil || !r.isCold()
	})
	s.takeHeldChunks(now, fx)
}

func (s *Slot) takeHeldChunks(now Instant, fx *Effects) {
	held := s.primary.heldChunks
	s.primary.heldChunks = nil
	for _, h := range held {
		s.Offer(now, h.from, h.m, fx)
	}
}

// pendingFetch is another node's Fetch that waits for a cold session.
type pendingFetch struct {
	node Boot
	key  Key
}

// pendingFetchesMax limits the pending fetches of a slot. A dropped one is repeated by its sender.
const pendingFetchesMax = 1024

func (s *Slot) answerPendingFetches(now Instant, key Key, fx *Effects) {
	s.pendingFetches = slices.DeleteFunc(s.pendingFetches, func(a pendingFetch) bool {
		if a.key == key {
			s.FetchAt(now, a.node, &Fetch{Slot: s.num, Key: key}, fx)
		}
		return a.key == key
	})
}

// Recovered accepts another replica's copy of a session whose values this node's disk has lost.
func (s *Slot) Recovered(now Instant, m *Fetched, fx *Effects) {
	if _, wanted := s.wanted[m.Key]; !wanted || len(m.Parts) != 1 || !m.Parts[0].isValid() {
		return
	}
	r := s.records.find(m.Key)
	if r == nil || !r.isCold() {
		return
	}
	s.unpack(r) // it may have been packed since it was wanted
	if s.fill(r, m.Parts[0].Session) {
		r.inStore = false
		s.noteChange(now.Mono, r, nil) // save it again
		s.resumeWaiting(now, m.Key, fx)
	}
}

// resumeWaiting resumes the fetches, locks and chunks that waited for a session which is warm now. The caller retries
// clients' requests.
func (s *Slot) resumeWaiting(now Instant, key Key, fx *Effects) {
	s.answerPendingFetches(now, key, fx)
	if l := s.primary.locks[key]; l != nil {
		s.updateLock(now, key, l, fx)
	}
	if len(s.wanted) == 0 {
		s.takeHeldChunks(now, fx)
	}
}

// fill gives a record the values that it lacks, and returns false if stored does not have them all.
func (s *Slot) fill(r *record, stored *Session) bool {
	warm := map[*Session]*Session{} // by the version that it replaces
	replace := func(v **Session) bool {
		if *v == nil || !(*v).IsCold() {
			return true
		}
		if warm[*v] == nil {
			next, ok := (*v).Warmed(stored)
			if !ok {
				return false
			}
			model.Summarize(next)
			warm[*v] = next
		}
		*v = warm[*v]
		return true
	}
	coldBytes := model.ColdBytes(r.newest)
	if !replace(&r.newest) || !replace(&r.durable) {
		return false
	}
	key := r.key()
	if r.readFor = s.wanted[key].reader; r.readFor == forClient {
		s.cfg.Memory.countArriving(-coldBytes)
	}
	delete(s.wanted, key)
	for _, item := range s.tail.items {
		for i, v := range item.versions {
			if v != nil && v.Key == key {
				replace(&item.versions[i])
			}
		}
	}
	cachedDigest := s.cachedDigest // the versions are the same
	s.charge(r)
	s.cachedDigest = cachedDigest
	return true
}

// served records that a request has used the values that were read for it.
func (s *Slot) served(m *Request) {
	if s.hasCold && readerOf(m) != noReader {
		s.used(m.Key(), readerOf(m))
	}
}

// used records that a reader is done with a session's values. Values that were read for a scan or for another node are
// evicted again at once: such readers visit every session, and would push active ones out of memory.
func (s *Slot) used(key Key, purpose reader) {
	r := s.records.table.onHeap(s.records.number(key))
	if r == nil || r.versions == nil || purpose < r.readFor {
		return
	}
	once := purpose != forClient && purpose == r.readFor
	r.readFor = noReader
	if !once || !r.inStore || r.unsaved || r.durable != r.newest || !model.IsLive(r.newest) {
		return
	}
	v, cachedDigest := model.Cooled(r.newest), s.cachedDigest // the versions are the same
	r.durable, r.newest = v, v
	s.charge(r)
	s.cachedDigest = cachedDigest
}

// storedAs is a packed record's note on where, and how completely, its session is on disk.
type storedAs struct {
	at   StoredAt
	all  bool // all means that every value is on disk at that location.
	cold bool // cold means that some values are on disk only.
}

// located records the disk locations of the sessions in a completed save.
func (s *Slot) located(m *Save) {
	if s.role == Absent || len(m.At) == 0 || m.Number < s.saving.from {
		return
	}
	for i := range m.Parts {
		if m.Parts[i].Base.IsZero() && model.IsLive(m.Parts[i].Session) {
			s.locate(m.Parts[i].Session, m.At[i])
		}
	}
}

// Moved records the new disk locations of sessions after log compaction.
func (s *Slot) Moved(sessions []*Session, at []StoredAt) {
	if !s.locates() {
		return
	}
	for i, v := range sessions {
		s.locate(v, at[i])
	}
}

// locate records the disk location of a version of a session. Values that became cold earlier are at that location too.
func (s *Slot) locate(stored *Session, at StoredAt) {
	r := s.records.find(stored.Key)
	if r == nil {
		return
	}
	var space Session
	v := r.viewIn(&space)
	as := storedAs{at: at, all: model.IsLive(v) && model.SameWrites(v, stored), cold: v.IsCold()}
	switch {
	case !as.all && !as.cold:
		return
	case r.versions != nil:
		r.at, r.inStore = as.at, as.all
	case r.packed.has(packedUnsaved):
		r.packed = packAs(v, as).with(packedUnsaved)
	default:
		s.records.table.moveOffHeap(r, v, as)
	}
}

// locates reports whether the slot must track the disk locations of its sessions.
func (s *Slot) locates() bool {
	return s.hasCold || s.hasOffsets || s.cfg.Memory != nil && s.cfg.Memory.coolsSoon()
}

// coolsPerTurn bounds the sessions that become cold in one time slice of upkeep.
const coolsPerTurn = 256

// coolUnused evicts the values of the least recently used sessions if memory runs short. Sessions that are not whole on disk
// are saved first.
func (s *Slot) coolUnused(now Instant) {
	m, t := s.cfg.Memory, s.records.table
	switch {
	case m == nil || !m.coolsSoon():
		s.coldCandidates, s.coldCandidatesListed = nil, false
		return
	case !m.cools() || s.cfg.Store == nil || s.role == Absent || s.role == Learner || s.saving.copy == nil:
		return
	case !s.coldCandidatesListed || len(s.coldCandidates) > 2*s.records.len()+coolsPerTurn:
		if !s.cfg.Upkeep.spend(s.records.len()) {
			return
		}
		s.listColdCandidates()
	}
	for range min(len(s.coldCandidates), coolsPerTurn) {
		next := s.coldCandidates[0]
		if accessed, unused := t.unusedSince(next); unused { // one in use is listed again when it is packed
			if !m.cools() || now.Mono-accessed < m.coolAfter && !m.reclaiming || !s.cfg.Upkeep.spend(coolCost) {
				return
			}
			r := t.at(next)
			s.cfg.Upkeep.spendCopy(r)
			if !s.cool(now, r) {
				s.coldCandidates = append(s.coldCandidates, next)
			}
		}
		s.coldCandidates = s.coldCandidates[1:]
	}
}

// listColdCandidates lists the packed sessions that may become cold, least recently used first. From then on each session is
// appended when it is packed.
func (s *Slot) listColdCandidates() {
	s.coldCandidates, s.coldCandidatesListed = nil, true
	t := s.records.table
	for n := range recordNumber(len(t.all)) {
		if _, unused := t.unusedSince(n); unused && (!t.isOffHeap(n) || t.offHeap[n].mayCool) {
			s.coldCandidates = append(s.coldCandidates, n)
		}
	}
	slices.SortFunc(s.coldCandidates, func(a, b recordNumber) int {
		sinceA, _ := t.unusedSince(a)
		sinceB, _ := t.unusedSince(b)
		return cmp.Or(cmp.Compare(sinceA, sinceB), cmp.Compare(a, b))
	})
}

// cool evicts the values of a packed session, and moves its record off-heap. It returns false if the session must be saved
// whole first.
func (s *Slot) cool(now Instant, r *record) bool {
	as, v := r.packed.stored(), r.view()
	switch {
	case r.packed.has(packedUnsaved):
		return false
	case s.cfg.Memory.coolable(v) == 0:
		return true
	case !as.all && s.awaitsOffsets(): // saving it again would slow down a store that is behind already
		return false
	case !as.all:
		s.noteChange(now.Mono, r, nil)
		return false
	}
	s.hasCold = true
	s.coolTo(r, model.Cooled(v), as.at)
	return true
}

// awaitsOffsets reports whether a save with whole sessions is in flight.
func (s *Slot) awaitsOffsets() bool {
	v := &s.saving
	return len(v.inFlight) > 0 && v.inFlight[0].number <= v.lastWhole
}

// coolTo gives a packed record a version that lacks values.
func (s *Slot) coolTo(r *record, v *Session, at StoredAt) {
	cachedDigest := s.cachedDigest
	live, _ := s.counted(r)
	s.recharge(r, sessionBytes(v), s.cfg.Memory.coolable(v), live)
	s.records.table.moveOffHeap(r, v, storedAs{at: at, all: true, cold: true})
	s.cachedDigest = cachedDigest
}

// isCold reports whether any version of the session is cold: reads see the durable one while a logout is pending.
func (r *record) isCold() bool {
	if r.versions == nil {
		return r.packed.stored().cold
	}
	return r.newest != nil && r.newest.IsCold() || r.durable != nil && r.durable.IsCold()
}

// storedAt returns the disk location of a version of the session.
func (r *record) storedAt() StoredAt {
	if r.versions == nil {
		return r.packed.stored().at
	}
	return r.at
}

// warmNext asks for the values of the sessions that fit the next chunk of a transfer.
func (s *Slot) warmNext(now Instant, keys []Key, fx *Effects) {
	if !s.hasCold {
		return
	}
	var space Session
	for size := 0; len(keys) > 0 && size < s.cfg.Limits.ChunkBytes; keys = keys[1:] {
		if r := s.find(keys[0]); r != nil {
			s.isWarm(now, r, fx)
			size += partSize(&Part{Session: r.viewIn(&space)})
		}
	}
}
