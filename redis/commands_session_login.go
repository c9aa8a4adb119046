package redis

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/protocol"
	"github.com/sessnode/sessnode/redis/internal/rules"
	"github.com/sessnode/sessnode/replica"
)

const (
	errUnprotected protocol.Error = "ERR no session rule matches the key, so a request in flight could undo its logout: give the whole key " +
		"with its prefix, name your library in -redis-sessions, or add a rule such as -redis-rules 'new-ids=PREFIX*'"
	errFromEnded  protocol.Error = "ENDED the key after FROM is no live session of this user, so the new key was ended too"
	errFromItself protocol.Error = "ERR FROM must name another key"
)

// naming is one SESSION.LOGIN while it runs.
type naming struct {
	login
	by    *request
	key   found
	owner rules.Owner // owner is what the command stores in the key.
}

// logIn is SESSION.LOGIN.
func logIn(ctx context.Context, r *request, u sessions.User) error {
	o, limit, err := parseLogin(r)
	if err != nil {
		return err
	}
	if limit.Sessions == 0 || o.has("from") { // Otherwise the count of the user's sessions checks the members before anything changes.
		if err := u.CheckMembers(ctx); err != nil {
			return err
		}
	}
	f, err := r.findLive(ctx, r.Args[0])
	if err != nil {
		return err
	}
	n := naming{login: login{sessions.Login{ID: f.Session.Key.ID, Limit: limit, Stored: true}, u}, by: r, key: f}
	n.owner = rules.Owner{User: u.Name, Identity: model.IdentityOf(f.Session), IsNamed: true}
	if before := f.owner(); before.User == u.Name {
		n.owner.Label, n.Returning = before.Label, before.IsNamed
	}
	if o.has("from") {
		if err := n.continueFrom(ctx, o["from"], o.has("deleted")); err != nil {
			return err
		}
	}
	if o.has("label") {
		n.owner.Label = model.ShortLabel(string(o["label"]))
	}
	if _, err := admit(ctx, []login{n.login}, func() error { return n.store(ctx) }); err != nil {
		if !n.Returning && err != userError(sessions.ErrOldMembers) {
			// The key may hold a login that no logout would find. If this fails too, the error tells the application to delete it.
			_, _ = sessions.End(ctx, u.Store, f.Session.Key, replica.ReasonRevoked)
		}
		return err
	}
	for _, id := range n.From {
		if _, err := u.End(ctx, replica.Key{App: r.app, ID: id}, replica.ReasonNewID); err != nil {
			return protocol.UnknownOutcome{Cause: fmt.Errorf("the old key may be left, repeat the command: %w", err)}
		}
	}
	r.Reply.Text(n.owner.Identity[:model.HandleLen])
	return nil
}

// parseLogin checks the arguments of SESSION.LOGIN, and returns its options and the limit that applies.
func parseLogin(r *request) (sessionOptions, sessions.Limit, error) {
	set, key := &r.conn.server.conf.Rules.set, string(r.Args[0])
	o, err := parseSessionOptions(r.Args[2:], "label", "limit", "refuse", "from", "deleted")
	count, badLimit := o.number("limit", 1, sessions.DevicesMax)
	err = cmp.Or(err, badLimit)
	switch {
	case err != nil:
	case o.has("refuse") && count == 0, o.has("deleted") && !o.has("from"):
		err = protocol.ErrSyntax
	case !set.Of(key).Protects():
		err = errUnprotected
	case o.has("from") && bytes.Equal(o["from"], r.Args[0]):
		err = errFromItself
	}
	return o, cmp.Or(sessions.Limit{Sessions: int(count), Refuse: o.has("refuse")}, set.LimitOf(key)), err
}

// continueFrom takes the handle and the label from the old key. It is not enough that this key exists, because after a logout the browser
// may have started an anonymous session under it.
func (n *naming) continueFrom(ctx context.Context, oldKey []byte, mayBeDeleted bool) error {
	old, err := n.by.conn.server.findSettled(ctx, n.by.name(oldKey), holdsOnly)
	switch {
	case err != nil:
		return err
	case old.owner().User == n.user.Name:
		n.From = []string{old.Session.Key.ID}
		n.owner.Label, n.owner.Identity = old.owner().Label, model.IdentityOf(old.Session)
		return nil
	case n.Returning && old.generation > 0: // The client repeats a command whose reply it has not received.
		return nil
	case mayBeDeleted:
		if isOwn, err := n.wasDeletedByItsLibrary(ctx, &old); isOwn || err != nil {
			return err
		}
	}
	_, err = n.user.End(ctx, n.key.Session.Key, replica.ReasonRevoked)
	return cmp.Or[error](err, errFromEnded)
}

// wasDeletedByItsLibrary reports whether a key has ended without being revoked. It looks at several generations, because the library may
// have deleted only the anonymous session that the browser started after a revocation.
func (n *naming) wasDeletedByItsLibrary(ctx context.Context, old *found) (bool, error) {
	const generationsMax = 8
	for back := range min(old.generation, generationsMax) {
		res, err := n.user.Store.Load(ctx, &replica.Load{Key: old.name.session(old.generation - 1 - back), Peek: true, Deleted: true})
		if err != nil && !replica.Gone(err) {
			return false, err
		}
		if res.Session != nil && model.IsImposed(res.Session.Reason) {
			return false, nil
		}
	}
	return old.generation > 0, nil
}

// store writes the owner into the key. Its writer does not queue, because the first in the queue may be waiting for the user's record.
func (n *naming) store(ctx context.Context) error {
	s, isSame := n.by.conn.server, false
	st := &step{by: n.by, access: datatype.Writes, partial: true, loaded: new(n.key), giveUpAt: time.Now().Add(writeTimeout), apply: func(v *datatype.Value) {
		if isSame = v.Exists() && v.Stored.Key.ID == n.ID; isSame {
			n.owner.Shown = rules.OwnerBefore(v).Shown
			v.Extra = n.owner.AddTo(nil, nil)
		}
	}}
	w := &writer{server: s, name: n.key.name, rule: s.conf.Rules.set.Of(n.key.name.key), steps: []*step{st}, isAdmitted: true}
	if err := w.run(ctx); err != nil || isSame {
		return err
	}
	return errEnded
}
