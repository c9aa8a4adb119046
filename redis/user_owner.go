package redis

import (
	"context"
	"errors"
	"slices"

	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/replica"
)

// A key gets its user from SESSION.LOGIN or from a user rule. The user is no part of the value, which most libraries replace with every
// write, so this file decides what each commit keeps of it.

// owner is what the reserved attributes of a key say about its user. An empty field stands for an absent attribute.
type owner struct {
	user, label string
	identity    string // identity is the value of model.AttrDevice.
	lastUser    string // lastUser is the user whom the library has removed from the value.
	// isNamed means that the application has named the user, so that no rule changes it. It is stored as a label, which may be empty.
	isNamed bool
}

// ownerIn reads an owner from attributes.
func ownerIn(get func(name string) ([]byte, bool)) owner {
	user, _ := get(model.AttrPrincipal)
	identity, _ := get(model.AttrDevice)
	if len(user) == 0 {
		last, _ := get(model.AttrLastPrincipal)
		return owner{lastUser: string(last), identity: string(identity)}
	}
	label, isNamed := get(model.AttrLabel)
	return owner{user: string(user), label: string(label), identity: string(identity), isNamed: isNamed}
}

func (f *found) owner() owner {
	if f.session == nil {
		return owner{}
	}
	return ownerIn(f.session.Get)
}

// ownerBefore returns the key's owner before the commands.
func (v *value) ownerBefore() owner {
	if !v.existed {
		return owner{}
	}
	return ownerIn(v.stored.Get)
}

// extraAttr returns a reserved attribute that a command has set.
func (v *value) extraAttr(name string) ([]byte, bool) {
	if i := slices.IndexFunc(v.extra, func(c replica.Change) bool { return c.Name == name }); i >= 0 {
		return v.extra[i].Value, true
	}
	return nil, false
}

// ownerAfter returns the owner with which v is to be stored. isSet is false if the commit is right without [owner.addTo].
func (r Rules) ownerAfter(key string, v *value) (after owner, isSet bool) {
	if !v.exists() {
		return owner{}, false
	}
	before, given := v.ownerBefore(), ownerIn(v.extraAttr)
	switch {
	case given.isNamed:
		return given, true
	case before.isNamed && given.user == "":
		return before, v.cleared
	}
	user, known := r.userRuleOf(key).userOf(v)
	switch {
	case !known && v.cleared:
		return given, false
	case !known:
		return before, false
	case len(user) == 0 && before.user != "":
		return owner{lastUser: before.user, identity: before.identity}, true
	case string(user) == before.user:
		return before, true
	case string(user) == given.user:
		return given, true
	}
	return owner{user: string(user)}, true
}

// addTo returns a copy of the changes to a session, which may be nil, that also give it this owner. An unchanged principal is written
// again, so that a merge after a network partition takes it from the same write as the value.
func (o owner) addTo(changes []replica.Change, stored *replica.Session) []replica.Change {
	changes = append(make([]replica.Change, 0, len(changes)+1), changes...)
	for _, a := range [...]struct{ name, text string }{
		{model.AttrPrincipal, o.user}, {model.AttrLabel, o.label}, {model.AttrDevice, o.identity}, {model.AttrLastPrincipal, o.lastUser},
	} {
		changes = slices.DeleteFunc(changes, func(c replica.Change) bool { return c.Name == a.name })
		old, had := []byte(nil), false
		if stored != nil {
			old, had = stored.Get(a.name)
		}
		switch has := a.text != "" || a.name == model.AttrLabel && o.isNamed; {
		case has && (!had || string(old) != a.text || a.name == model.AttrPrincipal):
			changes = append(changes, replica.Change{Name: a.name, Value: []byte(a.text)})
		case had && !has:
			changes = append(changes, replica.Change{Name: a.name, Delete: true})
		}
	}
	return changes
}

// commitWithOwner sends the commit that stores v. A session that fits its limits only without the user of a rule gets none.
func (w *writer) commitWithOwner(ctx context.Context, c *replica.Commit, v *value) (replica.Result, error) {
	o, isSet := w.server.conf.Rules.ownerAfter(w.name.key, v)
	if isSet {
		c.Changes = o.addTo(c.Changes, v.stored)
	}
	res, err := w.server.commit(ctx, c)
	isOptional := isSet && !o.isNamed && o != owner{}
	if isOptional && errors.Is(err, replica.ErrTooLarge) && !mayHaveTakenEffect(&res, err) && (w.overflow || len(v.edits) == 0) {
		c.Changes = owner{}.addTo(c.Changes, v.stored)
		return w.server.commit(ctx, c)
	}
	return res, err
}

// moveValue gives the target of a RENAME the value of the source, and its user and handle. A user that a rule gave the source stays behind
// unless the target has such a rule too, because nothing would keep it current.
func (r Rules) moveValue(target, source *value, targetKey, sourceKey string) {
	o, _ := r.ownerAfter(sourceKey, source)
	target.replace(source)
	switch {
	case !o.isNamed && r.userRuleOf(sourceKey) == nil:
		return
	case o.user == "" || !o.isNamed && r.userRuleOf(targetKey) == nil:
		o = owner{}
	case o.identity == "" && o.user == source.ownerBefore().user:
		o.identity = model.IdentityOf(source.stored)
	}
	target.extra = o.addTo(target.extra, nil)
}
