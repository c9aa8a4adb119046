package redis

import (
	"slices"
	"strings"
	"time"

	"github.com/sessnode/sessnode/internal/session/collection"
	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/redis/internal/protocol"
	"github.com/sessnode/sessnode/replica"
)

// The replies to TYPE.
const (
	typeNone      = "none"
	typeString    = "string"
	typeHash      = "hash"
	typeSet       = "set"
	typeSortedSet = "zset"
	typeList      = "list"
)

// value is the working copy of a key. Commands read and change it without any I/O, and commit turns the result into one conditional
// commit. A command that fails must not have changed it.
type value struct {
	stored       *replica.Session   // stored is nil if the key has no session.
	index        collection.Index   // index finds fields in the buckets of stored.
	omitted      int                // omitted counts the attributes that stored lacks. The commands need none of them.
	survey       *collection.Survey // survey describes all fields if stored lacks some and the load has had a query.
	omittedBytes int                // omittedBytes is the length of a text that was not loaded; see namesOnly.
	now          int64              // now is the cluster's time, in Unix milliseconds.
	setBack      time.Duration      // setBack is as in timedStore.
	lifetimeMax  time.Duration

	kind     string
	text     []byte            // text is the value of a string. APPEND may use its spare capacity.
	edits    map[string][]byte // edits has the fields that differ from stored, with nil for deleted ones.
	edited   []string          // edited lists the names in edits, in the order of their first edit.
	counted  *int              // counted caches the result of fieldCount, and is nil until a command needs it.
	ranked   []scored          // ranked caches the result of ranking, and is nil until a command needs it.
	deadline int64             // deadline is in Unix milliseconds, and 0 if the key has no TTL.

	existed bool             // existed means that the key existed before the commands.
	written bool             // written means that text or edits were set.
	cleared bool             // cleared means that nothing of stored is left.
	removed bool             // removed means that a command has deleted the key, or would have if it existed.
	expiry  expiry           // expiry says how deadline was set.
	extra   []replica.Change // extra has the reserved attributes to set.
	reason  replica.Reason   // reason is set for a logout that is not an ordinary one.
}

// expiry says how a command has set the deadline.
type expiry uint8

const (
	expiryKept     expiry = iota
	expiryRelative        // expiryRelative counts by the primary's clock, so this node's clock skew does not matter.
	expiryAbsolute
)

func (s *Server) valueOf(f *found, now time.Time) *value { return s.fillValue(new(value), f, now) }

// fillValue makes v the working copy of f, and returns it.
func (s *Server) fillValue(v *value, f *found, now time.Time) *value {
	*v = value{stored: f.session, omitted: f.omitted, omittedBytes: f.omittedBytes, lifetimeMax: s.lifetimeMax(), kind: typeNone}
	v.now, v.setBack = s.clusterTime(now)
	if v.stored == nil {
		return v
	}
	if layout := collection.Of(v.stored); layout == nil {
		text, _ := v.stored.Get(model.AttrRedisString)
		v.kind, v.text = typeString, slices.Clip(text)
	} else if v.kind = layout.Type; !v.hasOmittedFields() && !v.stored.IsRedisKey() {
		v.kind, v.cleared = typeNone, true
		return v
	}
	v.existed, v.survey = true, f.survey
	set := v.stored.Settings
	if !model.Expires(v.stored, v.lifetimeMax) {
		return v
	}
	v.deadline = max(set.Deadline, v.now+1) // the primary has not expired it
	if set.Idle > 0 {
		v.deadline = min(v.deadline, v.now+set.Idle.Milliseconds())
	}
	return v
}

func (v *value) exists() bool { return v.kind != typeNone }

// must returns protocol.ErrWrongType if the key exists and is of another kind.
func (v *value) must(kind string) error {
	if v.exists() && v.kind != kind {
		return protocol.ErrWrongType
	}
	return nil
}

// setString makes the key a string, and keeps its TTL.
func (v *value) setString(text []byte) {
	v.clear()
	v.kind, v.text, v.written = typeString, slices.Clip(text), true
}

func (v *value) clear() {
	v.text, v.edits, v.edited, v.counted, v.ranked, v.extra, v.cleared = nil, nil, nil, nil, nil, nil, true
	v.omittedBytes = 0
}

// remove deletes the key, and reports whether it existed.
func (v *value) remove() (existed bool) {
	existed = v.exists()
	v.clear()
	v.kind, v.deadline, v.removed = typeNone, 0, true
	return existed
}

// expire sets the deadline. One that has passed deletes the key.
func (v *value) expire(deadline int64, how expiry) {
	if how == expiryAbsolute && deadline < v.now-clockMargin.Milliseconds() { // On the client's clock it may not have passed.
		deadline += v.setBack.Milliseconds()
	}
	if deadline <= v.now {
		v.remove()
		return
	}
	v.deadline, v.expiry = min(deadline, v.now+v.lifetimeMax.Milliseconds()), how
}

// persist removes the TTL, and reports whether there was one.
func (v *value) persist() (had bool) {
	if had = v.deadline != 0; had {
		v.deadline, v.expiry = 0, expiryRelative
	}
	return had
}

// replace gives the key the content and the TTL of another, which was loaded whole.
func (v *value) replace(source *value) {
	v.setString(source.text)
	if v.kind = source.kind; v.kind != typeString {
		for name, text := range source.fields() {
			v.put(source.kind, name, text)
		}
	}
	var attrs []*replica.Attr
	if source.stored != nil && !source.cleared {
		attrs = source.stored.Attrs
	}
	v.extra = slices.DeleteFunc(slices.Clone(source.extra), func(c replica.Change) bool { return model.Has(c.Name, model.Hold) })
	for _, a := range attrs { // what the client library keeps in a session of a Go program
		if model.Has(a.Name, model.Carried) {
			v.extra = append(v.extra, replica.Change{Name: a.Name, Value: a.Value})
		}
	}
	isMark := func(c replica.Change) bool { return c.Name == model.AttrRedisFieldless }
	if v.kind == typeHash && !v.hasFields() && !slices.ContainsFunc(v.extra, isMark) {
		v.extra = append(v.extra, replica.Change{Name: model.AttrRedisFieldless, Value: []byte{1}})
	}
	if v.persist(); source.deadline != 0 {
		v.expire(source.deadline, expiryAbsolute)
	}
}

// isChanged reports whether there is anything to commit.
func (v *value) isChanged() bool {
	if !v.exists() {
		return v.existed
	}
	return v.written || v.expiry != expiryKept || len(v.extra) > 0
}

// commit returns the commit that stores v, without its key. With overflow, new fields go into buckets.
func (v *value) commit(overflow bool) replica.Commit {
	c := replica.Commit{Create: v.stored == nil, Changes: v.changes(overflow), Configure: true}
	if !c.Create {
		c.If = v.stored.Stamp
	}
	switch {
	case !v.exists(): // it expires at once, and is forgotten within minutes
		c.Lifetime, c.Deadline = time.Millisecond, 1
	case v.deadline == 0:
		c.Idle, c.Lifetime = v.lifetimeMax, v.lifetimeMax
	case v.expiry == expiryKept:
		c.Configure = false
	case v.expiry == expiryAbsolute:
		c.Deadline = v.deadline
		fallthrough
	default:
		c.Lifetime = time.Duration(v.deadline-v.now) * time.Millisecond
	}
	return c
}

// changes returns the changes that turn the stored session into v. They also end every hold on the key.
func (v *value) changes(overflow bool) []replica.Change {
	changes := slices.Clip(v.extra)
	switch {
	case v.kind == typeString && v.written:
		changes = append(changes, replica.Change{Name: model.AttrRedisString, Value: v.text})
	case len(v.edits) > 0:
		changes = v.appendFieldChanges(changes, overflow)
	}
	if v.stored == nil {
		return changes
	}
	slices.SortFunc(changes, func(a, b replica.Change) int { return strings.Compare(a.Name, b.Name) })
	set := changes
	for _, a := range v.stored.Attrs {
		if v.cleared && a.Name != model.AttrRedisKey || model.Has(a.Name, model.Hold) {
			if _, isSet := slices.BinarySearchFunc(set, a.Name, func(c replica.Change, name string) int { return strings.Compare(c.Name, name) }); !isSet {
				changes = append(changes, replica.Change{Name: a.Name, Delete: true})
			}
		}
	}
	return changes
}

// isGoSession reports whether the Go client created a key's session, judging by the form of its id or its idle timeout.
func (v *value) isGoSession(key string) bool {
	if v.stored == nil {
		return replica.WellFormedID(key)
	}
	id, set := v.stored.Key.ID, v.stored.Settings
	isFormerCopy := !replica.IsVisitorSession(id)
	return collection.Of(v.stored) == collection.Hash && (replica.WellFormedID(id) || isFormerCopy || set.Idle > 0 && !model.IsUnlimited(set))
}
