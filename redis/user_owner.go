package redis

import (
	"context"
	"errors"
	"slices"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/replica"
)

// A key gets its user from a user rule or from SESSION.LOGIN. The user is no part of the value, which most libraries replace with every
// write, so this file decides what each commit keeps of it. The value decides: a name that SESSION.LOGIN has given holds only until the
// user in the value is removed or replaced.

// owner is what the reserved attributes of a key say about its user.
type owner struct {
	user, label string
	identity    string // identity is the value of model.AttrDevice.
	lastUser    string // lastUser is the user whom the library has removed from the value, or replaced.
	isNamed     bool   // isNamed means that SESSION.LOGIN has given the user.
	// shown is the user that a rule has last found in the value. It differs from user only if isNamed, as when an application stores a
	// number but names its users by their addresses.
	shown string
}

// ownerIn reads an owner from attributes. A named owner always has a label, which may be empty. Any other that has a label also has an
// empty model.AttrShownUser.
func ownerIn(get func(name string) ([]byte, bool)) owner {
	user, _ := get(model.AttrPrincipal)
	identity, _ := get(model.AttrDevice)
	if len(user) == 0 {
		last, _ := get(model.AttrLastPrincipal)
		return owner{lastUser: string(last), identity: string(identity)}
	}
	label, hasLabel := get(model.AttrLabel)
	shown, hasShown := get(model.AttrShownUser)
	o := owner{user: string(user), label: string(label), identity: string(identity), shown: string(shown)}
	o.isNamed = hasLabel && (!hasShown || len(shown) > 0)
	if !o.isNamed {
		o.shown = o.user
	}
	return o
}

func (f *found) owner() owner {
	if f.Session == nil {
		return owner{}
	}
	return ownerIn(f.Session.Get)
}

// ownerBefore returns the key's owner before the commands.
func ownerBefore(v *datatype.Value) owner {
	if !v.Existed {
		return owner{}
	}
	return ownerIn(v.Stored.Get)
}

// ownerAfter returns the owner with which v is to be stored. isSet is false if the commit is right without [owner.addTo].
func (r Rules) ownerAfter(key string, v *datatype.Value) (after owner, isSet bool) {
	if !v.Exists() {
		return owner{}, false
	}
	after, isSet = r.userAfter(key, v)
	if !v.Written {
		return after, isSet
	}
	labeled := r.withLabel(after, key, v)
	return labeled, isSet || labeled != after
}

// userAfter is ownerAfter without the label rules.
func (r Rules) userAfter(key string, v *datatype.Value) (after owner, isSet bool) {
	before, given := ownerBefore(v), ownerIn(v.ExtraAttr)
	if given.isNamed {
		return given, true
	}
	user, known := r.userRuleOf(key).userOf(v)
	switch {
	case known && len(user) > 0 && string(user) == given.user && given.user != before.user:
		return given, true
	case known:
		return before.showing(string(user)), true
	case before.isNamed && given.user == "":
		return before, v.Cleared
	case v.Cleared:
		return given, false
	}
	return before, false
}

// showing returns the owner of a key whose value now shows a user, which may be empty.
func (o owner) showing(user string) owner {
	switch {
	case user == o.shown:
		return o
	case o.isNamed && (o.shown == "" || user == o.user):
		o.shown = user
		return o
	}
	return owner{user: user, shown: user, lastUser: o.user}
}

// withLabel returns o with the label that a rule finds in v, if there is one.
func (r Rules) withLabel(o owner, key string, v *datatype.Value) owner {
	if o.user == "" {
		return o
	}
	if text := r.labels.of(key).loadedText(v); len(text) > 0 {
		o.label = model.ShortLabel(string(text))
	}
	return o
}

// addTo returns a copy of the changes to a session, which may be nil, that also give it this owner. An unchanged principal is written
// again, so that a merge after a network partition takes it from the same write as the value.
func (o owner) addTo(changes []replica.Change, stored *replica.Session) []replica.Change {
	changes = append(make([]replica.Change, 0, len(changes)+1), changes...)
	shown, hasShown := "", o.label != ""
	if o.isNamed {
		shown, hasShown = o.shown, o.shown != ""
	}
	for _, a := range [...]struct {
		name, text string
		has        bool
	}{
		{model.AttrPrincipal, o.user, o.user != ""},
		{model.AttrLabel, o.label, o.label != "" || o.isNamed},
		{model.AttrShownUser, shown, hasShown},
		{model.AttrDevice, o.identity, o.identity != ""},
		{model.AttrLastPrincipal, o.lastUser, o.lastUser != ""},
	} {
		changes = slices.DeleteFunc(changes, func(c replica.Change) bool { return c.Name == a.name })
		old, had := []byte(nil), false
		if stored != nil {
			old, had = stored.Get(a.name)
		}
		switch {
		case a.has && (!had || string(old) != a.text || a.name == model.AttrPrincipal):
			changes = append(changes, replica.Change{Name: a.name, Value: []byte(a.text)})
		case had && !a.has:
			changes = append(changes, replica.Change{Name: a.name, Delete: true})
		}
	}
	return changes
}

// decidedOwner is a result of [Rules.ownerAfter].
type decidedOwner struct {
	of *datatype.Value
	owner
	isSet bool
}

// ownerAfter is [Rules.ownerAfter] for the writer's key. It parses each value only once.
func (w *writer) ownerAfter(v *datatype.Value) (after owner, isSet bool) {
	if w.decided.of != v {
		after, isSet = w.server.conf.Rules.ownerAfter(w.name.key, v)
		w.decided = decidedOwner{v, after, isSet}
	}
	return w.decided.owner, w.decided.isSet
}

// commitWithOwner sends the commit that stores v. A session that fits its limits only without what rules have found in it goes without.
func (w *writer) commitWithOwner(ctx context.Context, c *replica.Commit, v *datatype.Value) (replica.Result, error) {
	o, isSet := w.ownerAfter(v)
	if isSet {
		c.Changes = o.addTo(c.Changes, v.Stored)
	}
	res, err := w.server.commit(ctx, c)
	var least owner
	if o.isNamed {
		least = owner{user: o.user, label: o.label, identity: o.identity, isNamed: true}
	}
	if isSet && o != least && errors.Is(err, replica.ErrTooLarge) && !mayHaveTakenEffect(&res, err) && (w.overflow || len(v.Edits) == 0) {
		c.Changes = least.addTo(c.Changes, v.Stored)
		return w.server.commit(ctx, c)
	}
	return res, err
}

// moveValue gives the target of a RENAME the value of the source, and its user and handle. A user that a rule gave the source stays behind
// unless the target has such a rule too, because nothing would keep it current.
func (r Rules) moveValue(target, source *datatype.Value, targetKey, sourceKey string) {
	o, _ := r.ownerAfter(sourceKey, source)
	target.Replace(source)
	switch {
	case !o.isNamed && r.userRuleOf(sourceKey) == nil:
		return
	case o.user == "" || !o.isNamed && r.userRuleOf(targetKey) == nil:
		o = owner{}
	case o.identity == "" && o.user == ownerBefore(source).user:
		o.identity = model.IdentityOf(source.Stored)
	}
	o.lastUser = ""
	target.Extra = o.addTo(target.Extra, nil)
}
