package adapter

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/replica"
)

// An application keeps its user among its own values, which the nodes cannot read. So a write that changes the user also changes the
// session's principal, in the same commit. Any other write leaves the principal alone, and takes no further request.
//
// A server without the setting writes only the values. So each load compares the two, and corrects the principal before the application
// sees the session.

// Users is a [Target] whose sessions have users. It is safe for concurrent use.
type Users struct {
	target Target
	limit  sessions.Limit
	logins sessions.Queue
	recent recentOwners // recent serves the libraries whose writes do not say what they have loaded.
}

// UserSettings is the part of an adapter's configuration that concerns users.
type UserSettings struct {
	HasUserKey, HasLabelKey bool
	Limit                   client.UserLimit
}

// Users returns the target with users, or nil if the settings ask for none. The error names an invalid field.
func (t Target) Users(s UserSettings) (*Users, error) {
	limit := sessions.Limit(s.Limit)
	if err := limit.Validate(); err != nil {
		return nil, fmt.Errorf("UserLimit: %w", err)
	}
	switch {
	case s.HasUserKey:
		return &Users{target: t, limit: limit}, nil
	case s.HasLabelKey, limit.Sessions > 0:
		return nil, errors.New("LabelKey and UserLimit have no effect without UserKey")
	}
	return nil, nil
}

// Commit is [Target.Commit] for a change of the values that turns the owner before into after. If that is a login, it can also fail with
// client.ErrUserLimit or client.ErrUserBlocked.
func (u *Users) Commit(ctx context.Context, c replica.Commit, before, after Owner) error {
	return u.commit(ctx, c, before, after, sessions.Login{Limit: u.limit, Fresh: c.Create})
}

// loginTimeout bounds a login, which may wait for a failover and for the user's other logins.
const loginTimeout = 10 * time.Second

func (u *Users) commit(ctx context.Context, c replica.Commit, before, after Owner, login sessions.Login) error {
	ctx, release := outlastVisitor(ctx)
	defer release()
	c.Changes = append(slices.Clip(c.Changes), before.changesTo(after)...)
	if after.User == "" || after.User == before.User {
		return u.target.commit(ctx, c)
	}
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	login.ID, login.NewID = c.Key.ID, c.Renew
	return u.user(after.User).LogIn(ctx, login, func(string) error { return u.target.commit(ctx, c) })
}

// correctionsMax limits the attempts of a correction that competes with writes.
const correctionsMax = 3

// Look is [Target.Look] for a session whose owner shownIn reads from its values. If isKnown is false, the session stays as it is.
//
// A session whose principal has to be corrected logs in, and ends if that is refused. One that has never had a principal may be older than
// the setting. The limit does not apply to it, and it is served even if the correction fails, so that a full node logs nobody out.
// A session that [isWrittenBack] ends.
func (u *Users) Look(ctx context.Context, id string, shownIn func(*replica.Session) (_ Owner, isKnown bool)) (Found, error) {
	for attempt := 1; ; attempt++ {
		f, err := u.target.Look(ctx, id)
		if err != nil || f.Session == nil {
			return f, err
		}
		shown, isKnown := shownIn(f.Session)
		if !isKnown || shown == storedOwner(f.Session) {
			return f, nil
		}
		err = u.correct(ctx, f.Session, shown)
		switch {
		case errors.Is(err, sessions.ErrBlocked), errors.Is(err, sessions.ErrLimit), replica.Gone(err):
			return Found{}, nil
		case errors.Is(err, replica.ErrChanged) && attempt < correctionsMax:
			continue
		case err != nil && hasHadUser(f.Session):
			return Found{}, fmt.Errorf("record the session's user: %w", err)
		}
		return f, nil
	}
}

// correct gives a loaded session the owner that its values show, unless it has changed since. It fails with replica.ErrDestroyed if it has
// ended the session instead.
func (u *Users) correct(ctx context.Context, s *replica.Session, shown Owner) error {
	if isWrittenBack(s) {
		return cmp.Or(u.target.Commit(ctx, replica.Commit{Key: s.Key, Destroy: true, DestroyIf: s.Stamp}), replica.ErrDestroyed)
	}
	login := sessions.Login{Stored: true}
	if hasHadUser(s) {
		login.Limit = u.limit
	}
	c := replica.Commit{Key: s.Key, If: s.Stamp, Peek: true}
	return u.commit(sessions.Tolerate(ctx, sessions.AnyFailure), c, storedOwner(s), shown, login)
}

func (u *Users) user(name string) sessions.User {
	return sessions.User{Store: u.target.Store, App: u.target.App, Name: name, Queue: &u.logins}
}
