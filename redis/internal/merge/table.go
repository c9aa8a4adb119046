package merge

import "github.com/sessnode/sessnode/redis/internal/userpath"

// table compares three versions of a session entry by entry: what a request has read, what it has written, and what is stored.
type table struct {
	rows    []row
	byName  map[hash]int // byName has the index in rows.
	changed int          // changed counts the rows with isChanged.
}

// row has the hashes of one entry's value in the three versions. Each is none if that version lacks the entry.
type row struct {
	name                  hash
	read, written, stored hash
	writtenAt, storedAt   int // These are the entry's indexes in the two sessions.

	wasChanged bool // wasChanged means that an earlier write of this request was the last to change the entry.
	isChanged  bool // isChanged means that this write decides the entry.
}

func (t *table) reset() {
	t.rows = t.rows[:0]
	t.changed = 0
	clear(t.byName)
}

// addWritten fills the column of the written session, and must be called first. Like its relatives, it is false if a name is repeated.
func (t *table) addWritten(s *session) bool {
	for i := range s.Entries {
		if i == s.stampAt {
			continue
		}
		r := t.row(nameOf(&s.Entries[i]))
		if r.written != none {
			return false
		}
		r.written, r.writtenAt = hashOf(s.Entries[i].Value), i
	}
	return true
}

func (t *table) addStored(s *session) bool {
	for i := range s.Entries {
		if i == s.stampAt {
			continue
		}
		r := t.row(nameOf(&s.Entries[i]))
		if r.stored != none {
			return false
		}
		r.stored, r.storedAt = hashOf(s.Entries[i].Value), i
	}
	return true
}

func (t *table) addRead(s *stamp) bool {
	for i := range pairs(s.entries).len() {
		r := t.row(hashAt(s.entries, 2*i))
		if r.read != none {
			return false
		}
		r.read = hashAt(s.entries, 2*i+1)
	}
	return true
}

// markChanges finds the entries that a request has changed. It needs the columns of what was read and written.
func (t *table) markChanges(read hash, changes pairs) {
	for i := range changes.len() {
		if by, name := changes.at(i); by == read {
			t.row(name).wasChanged = true
		}
	}
	for i := range t.rows {
		r := &t.rows[i]
		r.isChanged = r.wasChanged || r.written != r.read
		if r.isChanged {
			t.changed++
		}
	}
}

// hasConflictWith reports whether an entry was changed by anybody, and both sides have changed some entry in different ways.
func (t *table) hasConflictWith(name hash) bool {
	if index := t.find(name); !index.isChanged && !index.isChangedByOthers() {
		return false
	}
	for i := range t.rows {
		if r := &t.rows[i]; r.isChanged && r.isChangedByOthers() && r.written != r.stored {
			return true
		}
	}
	return false
}

// appendMerged appends the entries of the merged session: the written ones in their order, and then those that others have added.
// differs is false if they are just the written ones.
func (t *table) appendMerged(dst []userpath.Entry, written, stored *session) (entries []userpath.Entry, differs bool) {
	for i := range t.rows {
		r := &t.rows[i]
		isHolder := r.written != none && written.Entries[r.writtenAt].Place == userpath.Holder
		keepsWritten := r.isChanged || r.written == r.stored || isHolder
		switch {
		case keepsWritten && r.written != none:
			dst = append(dst, written.Entries[r.writtenAt])
		case !keepsWritten && r.stored != none:
			dst = append(dst, stored.Entries[r.storedAt])
		}
		differs = differs || !keepsWritten
	}
	return dst, differs
}

// row returns the row with a name, and adds it if it is missing. The pointer is valid until the next call.
func (t *table) row(name hash) *row {
	at, ok := t.byName[name]
	if !ok {
		at = len(t.rows)
		t.byName[name] = at
		t.rows = append(t.rows, row{name: name})
	}
	return &t.rows[at]
}

// find returns the row with a name, or an empty one.
func (t *table) find(name hash) row {
	if at, ok := t.byName[name]; ok {
		return t.rows[at]
	}
	return row{}
}

func (r *row) isChangedByOthers() bool { return !r.wasChanged && r.stored != r.read }
