package replica

import (
	"cmp"
	"time"

	"github.com/sessnode/sessnode/internal/model"
)

// Memory accounts for what all slots of a node hold, in bytes, and says when that is too much. It estimates the memory in
// use, see [Slot.Memory]; the process takes more, because the garbage collector needs room. Memory is guarded by the same
// lock as the slots.
type Memory struct {
	// From Soft on, the node takes in no more copies of slots; from Hard on, nothing may grow. Zero means no such limit.
	Soft, Hard int
	Cooling
	// KeepDeletedUntil is the Instant.Mono until which a missing member may return with old copies of ended sessions.
	KeepDeletedUntil time.Duration

	coolAfter  time.Duration // coolAfter is how long a session must be unused to become cold; see Age.
	agedAt     time.Duration // agedAt is an Instant.Mono.
	reclaiming bool          // reclaiming means that even recently used sessions become cold; see memory_reclaim.go.

	sessionBytes  int // sessionBytes counts tombstones, and sessions as if they were packed. It is always up to date.
	coolableBytes int // coolableBytes is the part of sessionBytes that making every session cold would free.
	pinnedBytes   int // pinnedBytes is the part of coolableBytes that transfers keep in memory; see countPinned.
	arrivingBytes int // arrivingBytes is the size of the cold values being read for clients. Age forgets reads that never ended.
	unpacked      int // unpacked is the number of unpacked sessions.
	otherBytes    int // otherBytes is everything else, as of the last Count.

	unknown unknownQuota

	arena *arena // arena holds the unused sessions of all slots.
}

// Estimated sizes in bytes, contents not included.
const (
	recordBytes   = 185 // recordBytes covers a packed record, with its entries in the indexes and the heap.
	attrBytes     = 8
	unpackedBytes = 450 // unpackedBytes is the extra size of an unpacked record.
	requestBytes  = 144 // requestBytes covers a remembered request, with its entries in the index and its batch.
	logEntryBytes = 512 // logEntryBytes covers an entry of a tail, beside what Entry.size counts.
)

// sharedArena returns the arena for a new slot. Without accounting each slot has its own.
func (m *Memory) sharedArena() *arena {
	if m == nil {
		return newArena()
	}
	if m.arena == nil {
		m.arena = newArena()
	}
	return m.arena
}

// Used returns the bytes in use.
func (m *Memory) Used() int { return m.sessionBytes + m.otherBytes }

// Count sets the part of the usage that is only updated periodically: the sum of the second results of [Slot.Memory].
func (m *Memory) Count(rest int) { m.otherBytes = rest }

// Cooling says when the values of sessions are evicted from memory, and kept only on disk.
type Cooling struct {
	From  int           // From is the number of bytes in use at which eviction starts. Zero means never.
	After time.Duration // After is the least time without use. The default is 1 s.
	Least int           // Least is how many bytes of values a session needs to be evicted. The default is 64.
}

// The time after which sessions become cold halves while memory is short, and doubles once it is not.
const (
	coolAfterMax = time.Minute
	ageEvery     = 500 * time.Millisecond
)

// Age adapts how long sessions must be unused before they become cold. Call it at each tick.
func (m *Memory) Age(now Instant) {
	m.updateReclaiming()
	if now.Mono-m.agedAt < ageEvery {
		return
	}
	m.agedAt, m.arrivingBytes = now.Mono, 0
	least := cmp.Or(m.After, time.Second)
	if m.cools() {
		m.coolAfter = max(m.coolAfter/2, least)
	} else {
		m.coolAfter = min(max(2*m.coolAfter, least), coolAfterMax)
	}
}

// cools reports whether sessions are being evicted to disk.
func (m *Memory) cools() bool { return m.From > 0 && m.Used() >= m.From }

// coolsSoon reports whether eviction may start soon.
func (m *Memory) coolsSoon() bool { return m.From > 0 && m.Used() >= m.From/2 }

// Short reports whether memory is so low that the node should accept no further copies of slots.
func (m *Memory) Short() bool { return m.Soft > 0 && m.Used() >= m.Soft }

// Ample reports whether so much is free that packing sessions may wait. Memory without a limit is ample.
func (m *Memory) Ample() bool { return m == nil || m.Hard == 0 || m.Used() < m.Hard/2 }

// MakesRoom reports whether sessions become cold when memory is short.
func (m *Memory) MakesRoom() bool { return m.From > 0 }

// isFull reports whether nothing may grow. A nil Memory is never full.
func (m *Memory) isFull() bool { return m != nil && m.Hard > 0 && m.Used() >= m.Hard }

// slotUsage is what the sessions of one slot take on this node.
type slotUsage struct {
	sizeBytes     int               // sizeBytes is the size of records and tombstones, as Memory counts them.
	coolableBytes int               // coolableBytes is the part of sizeBytes that making every session cold would free.
	pinnedBytes   int               // pinnedBytes is the slot's part of Memory.pinnedBytes.
	live          usage             // live counts the live sessions and the bytes of their attributes.
	queuedBytes   int               // queuedBytes is the size of the attributes of live event and group records.
	byApp         map[string]*usage // byApp has the usage of applications with a quota.
}

// Memory returns the bytes that the slot takes on this node. records is for sessions, as if all were packed, and
// tombstones; rest is for what unpacked sessions take more, remembered requests and the tail of the log.
func (s *Slot) Memory() (records, rest int) {
	return s.usage.sizeBytes, len(s.upkeep.unpacked)*unpackedBytes + s.requests.byID.Len()*requestBytes + s.requests.overwrittenBytes +
		s.tail.sizeBytes + len(s.tail.items)*logEntryBytes
}

// Sessions returns the number of live sessions, by their newest versions, and the bytes of their attributes. It visits
// none of them.
func (s *Slot) Sessions() (sessions, bytes int) { return s.usage.live.sessions, s.usage.live.bytes }

// LiveBytes returns the bytes of the attributes that a copy of the slot has: those of live sessions and of waiting events, cold or not.
func (s *Slot) LiveBytes() int { return s.usage.live.bytes + s.usage.queuedBytes }

// charge updates the usage to the newest version of a record, and must follow every change of that. Versions that are
// still pending count with the tail.
func (s *Slot) charge(r *record) {
	now, coolable := usage{}, s.cfg.Memory.coolable(r.newest)
	if model.IsLive(r.newest) {
		_, attrsBytes := r.newest.Live()
		now = usage{1, attrsBytes}
	}
	s.recharge(r, sessionBytes(r.newest), coolable, now)
	r.attrsBytes, r.coolableBytes = uint32(now.bytes), uint32(coolable)
}

// recharge replaces what is accounted for a record: its size, the part that may become cold and, if it is live, the session
// with its attributes. Every change of a record goes through here.
func (s *Slot) recharge(r *record, sizeBytes, coolableBytes int, now usage) {
	s.cachedDigest = cachedDigest{}
	before, coolableBefore := s.counted(r)
	grown := sizeBytes - r.sizeBytes()
	if r.chargedBytes = int32(sizeBytes); now.sessions > 0 {
		r.chargedBytes = -r.chargedBytes
	}
	s.usage.sizeBytes += grown
	s.usage.coolableBytes += coolableBytes - coolableBefore
	if key := r.key(); key.InQueue() {
		s.usage.queuedBytes += now.bytes - before.bytes
		s.chargeQueue(key.App, now.sessions-before.sessions, grown)
	} else {
		s.usage.live.add(usage{now.sessions - before.sessions, now.bytes - before.bytes})
		if s.cfg.Quotas != nil {
			s.chargeApp(key.App, usage{now.sessions - before.sessions, grown})
		}
	}
	if s.cfg.Memory != nil {
		s.cfg.Memory.sessionBytes += grown
		s.cfg.Memory.coolableBytes += coolableBytes - coolableBefore
	}
}

// sizeBytes returns what a record counts for in slotUsage.sizeBytes.
func (r *record) sizeBytes() int { return int(max(r.chargedBytes, -r.chargedBytes)) }

// counted returns what a record counts for in slotUsage.live and slotUsage.coolableBytes.
func (s *Slot) counted(r *record) (live usage, coolableBytes int) {
	switch {
	case r.chargedBytes >= 0:
		return usage{}, 0
	case r.versions != nil:
		return usage{1, int(r.attrsBytes)}, int(r.coolableBytes)
	}
	v := r.view()
	_, attrsBytes := v.Live()
	return usage{1, attrsBytes}, s.cfg.Memory.coolable(v)
}

// coolable returns the bytes that making a version cold would free; zero if that is not worthwhile.
func (m *Memory) coolable(v *Session) int {
	if m == nil || !model.IsLive(v) {
		return 0
	}
	if warm, cold := model.ValueBytes(v); warm+cold >= cmp.Or(m.Least, 64) {
		return warm
	}
	return 0
}

// countArriving adds to the bytes that the store reads for clients.
func (m *Memory) countArriving(more int) {
	if m != nil {
		m.arrivingBytes = max(0, m.arrivingBytes+more)
	}
}

// countUnpacked adds to the number of unpacked sessions.
func (m *Memory) countUnpacked(more int) {
	if m != nil {
		m.unpacked += more
	}
}

// releaseMemory frees the sessions of a slot that is dropped, and removes it from the accounting.
func (s *Slot) releaseMemory() {
	s.records.table.release()
	if s.cfg.Memory != nil {
		s.cfg.Memory.sessionBytes -= s.usage.sizeBytes
		s.cfg.Memory.coolableBytes -= s.usage.coolableBytes
		s.cfg.Memory.pinnedBytes -= s.usage.pinnedBytes
		s.cfg.Memory.unpacked -= len(s.upkeep.unpacked)
	}
}

// sessionBytes returns what the record of a version takes in memory.
func sessionBytes(s *Session) int {
	return recordBytes + len(s.Key.App) + len(s.Key.ID) + attrsSizeBytes(s)
}

// attrsSizeBytes returns what the attributes of a version take in memory.
func attrsSizeBytes(s *Session) int {
	if s == nil {
		return 0
	}
	return attrBytes*len(s.Attrs) + model.ResidentBytes(s)
}
