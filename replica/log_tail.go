package replica

import (
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/internal/model"
)

// logEntry is an entry of a slot's log that some replica may still lack, with the requests that wait for it.
type logEntry struct {
	entry     Entry
	sizeBytes int

	versions []*Session // made by each part
	records  []*record  // of each part, while the entry is pending: a record with pending entries must not be forgotten

	// Only on the primary that appended the entry.
	waiters       []Token // requests that the entry answers; at most waitersMax
	deferred      []Done  // other answers that must not be given before the entry is durable; at most waitersMax
	backupsNeeded int     // how many must have the entry before it completes
	pending       bool    // not visible to reads yet
	destroys      bool

	replyTo   Asker // the requester of waiters[0], until the entry was sent; zero: no direct reply
	delegated bool  // the backup was asked to reply directly, and may have done so
	renewal   Part  // of a renewal: the first part without what the session had before; see renewed

	waitsForStores bool // the entry completes only when the stores of all replicas have it
	expires        bool
	expiringBytes  int // what it counts for in Upkeep.expiringBytes

	// Room for the slices above in the usual case of one element: saves allocations.
	partRoom    [1]Part
	versionRoom [1]*Session
	recordRoom  [1]*record
	waiterRoom  [1]Token
}

// tail is the end of a slot's log: the entries that some backup may lack. Replicas of one claim hold prefixes of the
// same log, so each can fill the gap of another from its tail.
type tail struct {
	head      uint64 // last entry applied here
	committed uint64 // every backup has the entries up to this one. Invariant: committed <= head.
	items     []*logEntry
	sizeBytes int // of items
	pending   int // items that are pending
}

// first returns the sequence number of the oldest entry kept, head+1 when there is none. Invariant: items hold the
// entries first..head.
func (t *tail) first() uint64 { return t.head + 1 - uint64(len(t.items)) }

// continuesFrom reports whether the tail continues the log from an entry without a gap.
func (t *tail) continuesFrom(after uint64) bool { return after >= t.first()-1 && after <= t.head }

// after returns the entries kept after seq. The slice is valid until the tail changes.
func (t *tail) after(seq uint64) []*logEntry {
	if seq >= t.head {
		return nil
	}
	return t.items[len(t.items)-int(min(t.head-seq, uint64(len(t.items)))):]
}

func (t *tail) at(seq uint64) *logEntry {
	if seq < t.first() || seq > t.head {
		return nil
	}
	return t.items[seq-t.first()]
}

func (t *tail) append(item *logEntry) {
	t.head = item.entry.Seq
	t.items = append(t.items, item)
	t.sizeBytes += item.sizeBytes
	if item.pending {
		t.pending++
	}
}

// lastDelegated returns the last pending entry that the backup may have answered; zero: none. If it has, it has all entries before that too.
func (t *tail) lastDelegated() uint64 {
	for _, item := range slices.Backward(t.items) {
		if item.pending && item.delegated {
			return item.entry.Seq
		}
	}
	return 0
}

// trim drops entries up to seq, as far as none is pending.
func (t *tail) trim(seq uint64) {
	n := 0
	for n < len(t.items) && t.items[n].entry.Seq <= seq && !t.items[n].pending {
		t.sizeBytes -= t.items[n].sizeBytes
		t.items[n] = nil
		n++
	}
	t.items = slices.Delete(t.items, 0, n)
	if len(t.items) == 0 && cap(t.items) > tailRoomMax {
		t.items = nil
	}
}

// tailRoomMax bounds the capacity that an empty tail keeps, in entries.
const tailRoomMax = 64

// rewrite replaces the parts of an entry by others that make the same versions.
func (t *tail) rewrite(item *logEntry, parts []Part) {
	item.entry.Parts = parts
	size := item.entry.size()
	t.sizeBytes += size - item.sizeBytes
	item.sizeBytes = size
}

// reset empties the log, which then continues after the entry head.
func (t *tail) reset(head uint64) { *t = tail{head: head, committed: head} }

// size is what an entry counts for in the limits on a tail, in bytes.
func (e *Entry) size() int {
	n := 64 + rememberedBytes*len(e.Requests)
	for i := range e.Parts {
		n += partSize(&e.Parts[i])
	}
	return n
}

// partSize is what a part counts for in the limits on tails and chunks, in bytes.
func partSize(p *Part) int {
	n := 96 + len(p.Session.Key.App) + len(p.Session.Key.ID)
	for _, a := range p.Session.Attrs {
		n += 24 + len(a.Name) + model.ValueSize(a)
	}
	return n
}

// isLogFull reports whether the log takes no more entries until a backup has caught up or was evicted.
func (s *Slot) isLogFull() bool {
	return len(s.tail.items) >= s.cfg.Limits.TailMax || s.tail.sizeBytes >= s.cfg.Limits.TailBytesMax
}

// isLogHalfFull reports whether half of the log's room is taken: then whatever can wait gives way to commits.
func (s *Slot) isLogHalfFull() bool {
	return len(s.tail.items) > s.cfg.Limits.TailMax/2 || s.tail.sizeBytes > s.cfg.Limits.TailBytesMax/2
}

func (s *Slot) overloaded() error {
	return fmt.Errorf("%w: slot %d has too many commits in flight", ErrOverloaded, s.num)
}
