package replica

import "time"

// record is what a slot keeps for one key. An unused session is packed into one block without pointers, and once it is saved
// its record moves off-heap; see table_unused.go and recordTable.
type record struct {
	*versions        // nil while the session is packed: unpack comes before any access to these fields
	packed    packed // the session, unless versions has it

	accessed     time.Duration // Instant.Mono of the last access. Invariant: accessed >= newest.Accessed.
	dueAt        time.Duration // Instant.Mono at which the record is looked at again; see expiryHeap
	heapIndex    int32         // in expiryHeap; below zero: not there, see notNumbered
	chargedBytes int32         // bytes that the record counts for, negative if its session lives; see Slot.charge

	versionsRoom versions // of versions, so that a read finds both with one wait for memory
}

// notNumbered is the heapIndex of a record that is not in the slot's table: a copy, or a removed record. A record that is in
// the table but not in the heap has the heapIndex notNumbered minus its number.
const notNumbered = -1

func (r *record) leaveHeap(n recordNumber) { r.heapIndex = notNumbered - int32(n) }

// versions is the unpacked session of a record. What a read needs comes first, in few cache lines.
type versions struct {
	durable *Session      // what reads see; nil while the creation is pending
	newest  *Session      // what the next commit applies to; equal to durable when nothing is pending
	ownKey  keyRoom       // shared by the versions, which then do not keep the packed block in memory
	usedAt  time.Duration // Clock.now at the last use

	pending     []uint64  // sequence numbers of the entries between durable and newest, ascending
	pendingRoom [1]uint64 // of pending, in the usual case of one

	unusedMax time.Duration // how long the session stays unpacked without use

	at            StoredAt // where the store has a version of the session
	inStore       bool     // every value of the newest version is there
	unsaved       bool     // listed in saving.changed
	stored        bool     // the store has the session, or gets it with saving.parts
	readFor       reader   // the purpose for which the values were read from disk, until they are used
	attrsBytes    uint32   // of the live attributes of a live session, as in slotUsage.live
	coolableBytes uint32   // as in slotUsage.coolableBytes
}

// newVersions returns empty versions for the record. The inline versionsRoom is used only once, because keys in sessions keep
// referring to its ownKey.
func (r *record) newVersions() *versions {
	if r.versionsRoom.unusedMax == 0 {
		return &r.versionsRoom
	}
	return new(versions)
}

// dropVersions leaves the record packed. versionsRoom must not keep the sessions alive.
func (r *record) dropVersions() {
	r.versions, r.versionsRoom.durable, r.versionsRoom.newest = nil, nil, nil
}

// key returns the key of the session.
func (r *record) key() Key {
	if r.versions == nil {
		return r.packed.key()
	}
	if key, ok := r.ownKey.key(); ok { // the usual case, and closer in memory
		return key
	}
	return r.newest.Key
}

func (r *record) hasKey(key Key) bool { return r.key() == key }

// hasPending reports whether any entry of the session is pending.
func (r *record) hasPending() bool { return r.versions != nil && len(r.pending) > 0 }

// addPending records a pending entry of the session.
func (r *record) addPending(seq uint64) {
	if len(r.pending) == 0 {
		r.pending = r.pendingRoom[:0]
	}
	r.pending = append(r.pending, seq)
}

// view returns the newest version, packed or not. It does not count as use, and leaves the record as it is.
func (r *record) view() *Session { return r.viewIn(&Session{}) }

// viewIn is view with an unpacked session in space, which may be that of an earlier view that is not needed any more.
func (r *record) viewIn(space *Session) *Session {
	if r.versions != nil {
		return r.newest
	}
	r.packed.unpack(space, space.Attrs[:0])
	return space
}

// durableIn returns what reads see, nil while the creation is pending. For space see viewIn.
func (r *record) durableIn(space *Session) *Session {
	if r.versions != nil {
		return r.durable
	}
	return r.viewIn(space)
}

// setDurable makes s the only version of the session: a replica that does not serve has nothing pending.
func (r *record) setDurable(s *Session) {
	r.durable, r.newest = s, s
	r.accessed = max(r.accessed, s.Accessed)
}
