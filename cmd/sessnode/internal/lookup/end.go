package lookup

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/internal/directory"
	"github.com/sessnode/sessnode/internal/event"
	"github.com/sessnode/sessnode/internal/logout"
	"github.com/sessnode/sessnode/replica"
)

// End ends a session as its library's logout does, or records that for one that does not exist. It returns the number of nodes that are
// known to have the logout.
func (f *Finder) End(ctx context.Context, m Match) (copies int, err error) {
	if m.RedisKey != "" {
		return f.redis.Logout(ctx, m.Key.App, m.Database, m.RedisKey)
	}
	res, err := f.client.Commit(ctx, &replica.Commit{Key: m.Key, Destroy: true, Reason: replica.ReasonOperator})
	return res.Copies, err
}

// Survivor returns an error if a session has a copy outside the cluster that keeps its user logged in.
func Survivor(m Match) error {
	if strings.Contains(m.RedisKey, "django.contrib.sessions.cached_db") {
		return errors.New("the user stays logged in: Django's cached_db backend restores the session from its database; delete it in the " +
			"table django_session, then repeat this command")
	}
	return nil
}

// How the Go client links a former id to the sessions that replaced it; see client/session_renew_copy.go.
const (
	attrFormer    = "sessnode:former"
	attrSuccessor = "sessnode:successor:"
	siblingsMax   = 32
)

// Successors returns the sessions that a login has made of an ended one, and whose ids no browser has used yet. Until then the former id
// leads to them.
func (f *Finder) Successors(ctx context.Context, m Match) (next []Match, err error) {
	if m.RedisKey != "" {
		return nil, nil
	}
	sum := sha256.Sum256([]byte(m.Key.ID))
	copyID := event.FormerPrefix + base64.RawURLEncoding.EncodeToString(sum[:])
	peek := func(id string) (*replica.Session, error) {
		res, err := f.client.Load(ctx, &replica.Load{Key: replica.Key{App: m.Key.App, ID: id}, Peek: true, Only: &replica.Selection{}})
		if replica.Gone(err) {
			return &replica.Session{}, nil
		}
		return res.Session, err
	}
	slots, err := f.client.Slots(ctx)
	if err != nil {
		return nil, err
	}
	tag := replica.Tag(m.Key.ID) + "."
	siblings, err := f.client.List(ctx, &replica.List{Slot: replica.SlotOf(m.Key.ID, slots), App: m.Key.App, Prefix: tag, After: tag})
	if err != nil {
		return nil, err
	}
	kept, err := peek(copyID)
	if err != nil {
		return nil, err
	}
	ids := slices.Clone(siblings.IDs[:min(len(siblings.IDs), siblingsMax)])
	for _, a := range kept.Attrs {
		if id, ok := strings.CutPrefix(a.Name, attrSuccessor); ok {
			add(&ids, id)
		}
	}
	for _, id := range ids {
		s, err := peek(id)
		if err != nil {
			return nil, err
		}
		if link, _ := s.Get(attrFormer); string(link) == copyID {
			next = append(next, Match{Key: s.Key, Session: s})
		}
	}
	return next, nil
}

// Apps returns the application of the scope, or all. silent lists the members that did not answer.
func (f *Finder) Apps(ctx context.Context) (apps, silent []string, partial bool, err error) {
	if f.App != "" {
		return []string{f.App}, nil, false, nil
	}
	r, silent, err := directory.Search(ctx, f.client, directory.Query{AppsOnly: true}, f.Patience)
	if errors.Is(err, replica.ErrForbidden) {
		return nil, nil, false, exit.Explain(err, "a client key cannot list the applications: name one with -app, or use the cluster key")
	} else if CannotSearch(err) {
		return nil, nil, false, exit.Explain(replica.ErrForbidden, "%v: name the application with -app", err)
	}
	for _, app := range r.Apps {
		apps = append(apps, string(app.Name))
	}
	return apps, silent, r.Partial, err
}

// Logout is what [Finder.EndUser] has done.
type Logout struct {
	Ended   map[string]int // sessions by application
	Silent  []string       // members that did not answer
	Partial bool           // a member is unreachable, and may hold other sessions
}

// EndUser ends a user's sessions, and the copies under their former ids. It lists them until none is left, so it also catches one that
// got a new id meanwhile. The result is valid beside an error.
func (f *Finder) EndUser(ctx context.Context, user string) (Logout, error) {
	done := Logout{Ended: map[string]int{}}
	apps, silent, partial, err := f.Apps(ctx)
	if done.Silent, done.Partial = silent, partial; err != nil {
		return done, err
	}
	var mu sync.Mutex // guards done.Ended and survivor
	var survivor error
	err = logout.Repeat(func() (bool, error) {
		keys, partial, err := directory.KeysOfUser(ctx, f.client, apps, user)
		if done.Partial = done.Partial || partial; err != nil {
			return false, err
		} else if len(keys) == 0 {
			return true, nil
		}
		err = directory.Each(len(keys), func(i int) error {
			m, wasLive, err := f.endListed(ctx, keys[i])
			if err == nil && wasLive && !directory.IsCopy(keys[i].ID) {
				mu.Lock()
				defer mu.Unlock()
				if done.Ended[m.Key.App]++; survivor == nil {
					survivor = Survivor(m)
				}
			}
			return err
		})
		return false, err
	})
	switch {
	case errors.Is(err, logout.ErrUnsettled):
		return done, errors.New("the user kept getting new sessions during the logout: block the account, then repeat the command")
	case err != nil:
		return done, err
	}
	return done, survivor
}

// endListed ends a session from a list. wasLive is false if it has expired, got a new id or been ended by somebody else since.
func (f *Finder) endListed(ctx context.Context, key replica.Key) (m Match, wasLive bool, err error) {
	if m, err = f.matchOf(ctx, key); err != nil {
		return m, false, err
	}
	if m.RedisKey != "" {
		current, err := f.redis.SessionOf(ctx, key.App, m.Database, m.RedisKey)
		if err != nil {
			return m, false, err
		}
		if current != key { // the key has a later session, which may be another user's
			m.RedisKey = ""
		}
	}
	res, err := f.client.Load(ctx, &replica.Load{Key: key, Peek: true, Only: &replica.Selection{}})
	if err == nil && m.RedisKey == "" { // With the condition, only one of several callers succeeds.
		_, err = f.client.Commit(ctx, &replica.Commit{Key: key, Destroy: true, DestroyIf: res.Session.Stamp, Reason: replica.ReasonOperator})
	}
	wasLive = !replica.Gone(err) // after any other error, the logout without a condition decides
	_, err = f.End(ctx, m)
	return m, wasLive, err
}
