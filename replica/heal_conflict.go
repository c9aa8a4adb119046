package replica

import (
	"math"

	"github.com/sessnode/sessnode/internal/session/model"
)

// Conflict is an acknowledged write that was discarded when a network partition healed, because both sides had written the
// same thing during the partition.
type Conflict struct {
	Slot  uint32
	Key   Key
	Attr  string // Attr is empty for CauseSettings.
	Cause Cause
	Lost  Stamp // Lost is the timestamp of the discarded write.
	Kept  Stamp // Kept is the timestamp of what replaced it.
	Found int64 // Found is the Unix time in milliseconds at which a node listed the conflict, and 0 until then.
}

// Cause is why a write was discarded.
type Cause uint8

// The causes.
const (
	CauseOverwritten Cause = 0 // CauseOverwritten means that the other side wrote the same attribute later.
	CauseDestroyed   Cause = 1 // CauseDestroyed means that the other side ended the session by a logout.
	CauseExpired     Cause = 2 // CauseExpired means that the session had expired on the other side, which saw the later access.
	CauseSettings    Cause = 3 // CauseSettings means that the other side set the session's timeouts later.
)

// String describes the cause for operators.
func (c Cause) String() string {
	switch c {
	case CauseOverwritten:
		return "the other side wrote the attribute later"
	case CauseDestroyed:
		return "the other side destroyed the session"
	case CauseExpired:
		return "the session expired, or the key was deleted, on the other side"
	}
	return "the other side set the session's times later"
}

// conflicts lists the writes that a merge of two versions discards: the earlier of two writes to the same thing, and writes to a session that
// the other side ended. Only writes after the clock value at, when the two sides diverged, count.
func conflicts(slot uint32, a, b *Session, at uint64) []Conflict {
	if a == nil || b == nil || at == math.MaxUint64 {
		return nil
	}
	if model.IsOnlyAHold(a) && model.IsOnlyAHold(b) {
		return nil
	}
	if model.Ended(a) != model.Ended(b) {
		return endedConflicts(slot, a, b, at)
	}
	if model.Ended(a) {
		return nil
	}
	var lost []Conflict
	add := func(attr string, cause Cause, x, y Stamp) {
		if y.Less(x) {
			x, y = y, x
		}
		if x != y && x.Clock > at {
			lost = append(lost, Conflict{Slot: slot, Key: a.Key, Attr: attr, Cause: cause, Lost: x, Kept: y})
		}
	}
	for _, attr := range a.Attrs {
		if j, ok := model.Find(b, attr.Name); ok {
			add(attr.Name, CauseOverwritten, attr.Stamp, b.Attrs[j].Stamp)
		}
	}
	add("", CauseSettings, a.Settings.Stamp, b.Settings.Stamp)
	return lost
}

// endedConflicts lists the writes of one side to a session that the other side ended, if the end wins the merge.
func endedConflicts(slot uint32, a, b *Session, at uint64) []Conflict {
	if model.Ended(b) {
		a, b = b, a
	}
	if !model.Ended(Merge(a, b)) {
		return nil
	}
	if a.Ending == Expired && a.Stamp == b.Stamp { // The other side had this very version, so it missed no write.
		return nil
	}
	cause := CauseDestroyed
	if a.Ending == Expired {
		cause = CauseExpired
	}
	var lost []Conflict
	for _, attr := range b.Attrs {
		if attr.Stamp.Clock > at {
			lost = append(lost, Conflict{Slot: slot, Key: a.Key, Attr: attr.Name, Cause: cause, Lost: attr.Stamp, Kept: a.Stamp})
		}
	}
	return lost
}
