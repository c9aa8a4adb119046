package redis

import (
	"iter"
	"slices"

	"github.com/sessnode/sessnode/internal/session/collection"
	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/replica"
)

// Hashes, sets, sorted sets and lists all consist of fields. Package collection says how those are stored.

// layoutOf returns the layout of a type. A key that does not exist has no fields in any.
func layoutOf(kind string) *collection.Layout {
	switch kind {
	case typeSet:
		return collection.Set
	case typeSortedSet:
		return collection.SortedSet
	case typeList:
		return collection.List
	}
	return collection.Hash
}

// attr returns a stored attribute, unless a command has cleared the key.
func (v *value) attr(name string) ([]byte, bool) {
	if v.stored == nil || v.cleared {
		return nil, false
	}
	return v.stored.Get(name)
}

// fieldAttr returns a field that is stored as its own attribute, not in a bucket.
func (v *value) fieldAttr(name string) ([]byte, bool) {
	attr, ok := layoutOf(v.kind).Attr(name)
	if !ok {
		return nil, false
	}
	return v.attr(attr)
}

func (v *value) fieldInBucket(name string) ([]byte, bool) {
	bucket, _ := v.attr(layoutOf(v.kind).Bucket(name))
	return v.index.Find(bucket, name)
}

// field returns the value of a field. After a network partition it may be both an attribute and in a bucket; the attribute counts.
func (v *value) field(name string) ([]byte, bool) {
	if text, ok := v.edits[name]; ok {
		return text, text != nil
	}
	if text, ok := v.fieldAttr(name); ok {
		return text, true
	}
	return v.fieldInBucket(name)
}

// fields yields the fields that were loaded or set.
func (v *value) fields() iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		if v.stored != nil && !v.cleared {
			for name, text := range layoutOf(v.kind).Fields(v.stored) {
				if _, edited := v.edits[name]; !edited && !yield(name, text) {
					return
				}
			}
		}
		for _, name := range v.edited {
			if text := v.edits[name]; text != nil && !yield(name, text) {
				return
			}
		}
	}
}

// hasFields reports whether a field was loaded or set.
func (v *value) hasFields() bool {
	for range v.fields() {
		return true
	}
	return false
}

// hasOmittedFields reports whether a hash has fields that were not loaded. Sets and sorted sets do not need this: their partial load
// includes one member that no command named, if there is one; see replica.Selection.
func (v *value) hasOmittedFields() bool { return v.kind == typeHash && v.omitted > 0 && !v.cleared }

// omittedFieldCount returns the number of fields that were not loaded, if the load has had a query. Otherwise it returns 0.
func (v *value) omittedFieldCount() int {
	if v.survey == nil || v.cleared {
		return 0
	}
	count := v.survey.Fields
	for range layoutOf(v.kind).Fields(v.stored) {
		count--
	}
	return count
}

// fieldCount returns the number of fields. Of a key that was loaded in part and without a query, it counts only those that were loaded or
// set. It counts once, because a transaction may ask thousands of times.
func (v *value) fieldCount() int {
	if v.counted == nil {
		v.counted = new(v.omittedFieldCount())
		for range v.fields() {
			*v.counted++
		}
	}
	return *v.counted
}

// setField sets a field of a hash, or of a key that does not exist.
func (v *value) setField(name string, text []byte) { v.put(typeHash, name, text) }

// put sets a field of a key that is of the given type, or does not exist.
func (v *value) put(kind, name string, text []byte) {
	if text == nil {
		text = []byte{}
	}
	v.kind = kind
	v.edit(name, text)
}

// deleteFields deletes fields, and the key with the last one. It returns how many there were.
func (v *value) deleteFields(names [][]byte) (count int64) {
	v.expectEdits(len(names))
	for _, name := range names {
		if _, ok := v.field(string(name)); ok {
			v.edit(string(name), nil)
			count++
		}
	}
	if count > 0 && !v.hasOmittedFields() && v.fieldCount() == 0 {
		v.remove()
	}
	return count
}

func (v *value) edit(name string, text []byte) {
	if v.edits == nil {
		v.edits = map[string][]byte{}
	}
	if v.counted != nil {
		if _, had := v.field(name); had && text == nil {
			*v.counted--
		} else if !had && text != nil {
			*v.counted++
		}
	}
	v.rerank(name, text)
	if _, again := v.edits[name]; !again {
		v.edited = append(v.edited, name)
	}
	v.edits[name], v.written = text, true
}

// attrEditsMax is how many fields one commit tries to store as attributes. More would not fit a message.
const attrEditsMax = 4096

// appendFieldChanges appends the changes that store the edits. A field stays where it is. A new one becomes an attribute unless overflow
// is set, or its bucket exists, which shows that the session is full.
func (v *value) appendFieldChanges(changes []replica.Change, overflow bool) []replica.Change {
	overflow = overflow || len(v.edits) > attrEditsMax
	layout, byBucket := layoutOf(v.kind), map[string][]string{}
	for name, text := range v.edits {
		bucket := layout.Bucket(name)
		attr, canBeAttr := layout.Attr(name)
		_, isAttr := v.fieldAttr(name)
		_, hasBucket := v.attr(bucket)
		if isAttr || text != nil && !overflow && !hasBucket && canBeAttr {
			changes = append(changes, replica.Change{Name: attr, Value: text, Delete: text == nil})
			if _, twice := v.fieldInBucket(name); !twice {
				continue
			}
		}
		byBucket[bucket] = append(byBucket[bucket], name)
	}
	for bucket, names := range byBucket {
		old, had := v.attr(bucket)
		if next := collection.EditedBucket(old, names, v.edits); len(next) > 0 {
			changes = append(changes, replica.Change{Name: bucket, Value: next})
		} else if had {
			changes = append(changes, replica.Change{Name: bucket, Delete: true})
		}
	}
	return changes
}

// everyField returns command.fields for a command on the given type in which every nth argument after the key is a field.
func everyField(kind string, n int) func(args [][]byte) [][]byte {
	return func(args [][]byte) (attrs [][]byte) {
		for i := 1; i < len(args); i += n {
			attrs = appendAttrsOf(attrs, kind, args[i])
		}
		return attrs
	}
}

// appendAttrsOf appends the attributes in which a field may be.
func appendAttrsOf(attrs [][]byte, kind string, field []byte) [][]byte {
	if len(attrs) > replica.SelectionMax {
		return attrs // the key is loaded whole
	}
	layout, name := layoutOf(kind), string(field)
	if attr, ok := layout.Attr(name); ok {
		attrs = append(attrs, []byte(attr))
	}
	return append(attrs, []byte(layout.Bucket(name)))
}

// selectionBytesMax bounds the names that a load asks for; beyond it the session is loaded whole.
const selectionBytesMax = 16 << 10

// selection says which attributes of a key to load. A nil selection loads all.
type selection struct {
	replica.Selection
	noValues bool              // noValues is [replica.Load.NamesOnly].
	query    *collection.Query // query is [replica.Load.Query].
}

// holdsOnly selects a key's type, TTL and holds, and none of its content.
var holdsOnly = &selection{Selection: replica.Selection{Names: []string{model.AttrRedisRename, model.AttrRedisHold, model.AttrRedisIntent}}}

// namesOnly selects all attributes without their values.
var namesOnly = &selection{noValues: true}

// hasValues reports whether a selection, which may be nil, includes the text of a string or the value of a field.
func (s *selection) hasValues() bool {
	return s == nil || !s.noValues && (len(s.Names) > len(holdsOnly.Names) || s.query != nil)
}

// allAttrsFor selects all attributes, with their values only if a step needs some.
func allAttrsFor(steps ...*step) *selection {
	if slices.ContainsFunc(steps, (*step).needsValues) {
		return nil
	}
	return namesOnly
}

// selectionOf returns the attributes that the steps need, or nil for all.
func selectionOf(steps ...*step) *selection {
	if slices.ContainsFunc(steps, func(st *step) bool { return !st.partial }) {
		return allAttrsFor(steps...)
	}
	names, sizeBytes := slices.Clip(holdsOnly.Names), 0
	var query *collection.Query
	for _, st := range steps {
		joined, ok := collection.Join(query, st.query)
		if !ok {
			return nil
		}
		query = joined
		for _, attr := range st.fields {
			if sizeBytes += len(attr); sizeBytes > selectionBytesMax || len(names) == replica.SelectionMax {
				return nil
			}
			names = append(names, string(attr))
		}
	}
	if len(names) == len(holdsOnly.Names) && query == nil {
		return holdsOnly
	}
	return &selection{replica.Selection{Names: names}, allAttrsFor(steps...) == namesOnly, query}
}
