package keyspace

import (
	"context"
	"sync"
	"time"

	"github.com/sessnode/sessnode/internal/redis/userscan"
	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/parallel"
	"github.com/sessnode/sessnode/redis/internal/rules"
	"github.com/sessnode/sessnode/replica"
)

// ScanUsers reads the user out of each key that has a user rule. That is no use of the sessions.
func (s *Space) ScanUsers(ctx context.Context, options userscan.Options) (userscan.Result, error) {
	if !s.rules.HasUserRules() {
		return userscan.Result{}, nil
	}
	scan := &userScan{space: s, options: options}
	listing := Listing{Store: s.store, App: options.App, End: model.Databases}
	err := listing.Slots(ctx, func(ids []string) error {
		return parallel.ForAll(ids, func(id string) error { return scan.visit(ctx, id) })
	})
	scan.result.Partial = listing.Partial
	return scan.result, err
}

// userScan is one call of ScanUsers.
type userScan struct {
	space   *Space
	options userscan.Options

	mu     sync.Mutex // mu guards result.
	result userscan.Result
}

func (u *userScan) visit(ctx context.Context, id string) error {
	database := model.ParseID(id).Database
	key, isListed, err := u.space.ListedKey(ctx, u.options.App, database, id, new(datatype.ScanFilter))
	if err != nil || !isListed || u.space.rules.UserRuleOf(key) == nil {
		return err
	}
	var waited time.Duration
	for giveUpAt := time.Now().Add(writeTimeout); time.Now().Before(giveUpAt); waited += awaitHold(ctx, waited) {
		if err := u.try(ctx, Name{u.options.App, database, key}); err != errAgain {
			return err
		}
	}
	return errBusy
}

// try returns errAgain if another writer keeps it from correcting the index.
func (u *userScan) try(ctx context.Context, n Name) error {
	f, err := u.space.findPassively(ctx, n)
	if err != nil {
		return err
	}
	v := u.space.ValueOf(&f, time.Now())
	if !v.Exists() || v.IsGoSession(n.Key) {
		return nil
	}
	owner := u.space.rules.PresentOwner(n.Key, v)
	isIndexed := owner.User == f.Owner().User
	if !isIndexed && u.options.Reindex {
		if err := u.index(ctx, &f, owner); err != nil {
			return err
		}
	}
	u.count(n.Session(f.Generation).ID, owner.User, isIndexed)
	return nil
}

// index stores the owner of a key. That is neither a login nor a logout, so it meets no limit and causes no event.
func (u *userScan) index(ctx context.Context, f *Found, owner rules.Owner) error {
	if u.space.foreignHold(f, nil, time.Now()) != "" {
		return errAgain
	}
	c := replica.Commit{Key: f.Name.Session(f.Generation), If: f.Session.Stamp, Peek: true, Changes: owner.AddTo(nil, f.Session)}
	_, err := u.space.store.Commit(ctx, &c)
	if IsConflict(err) {
		return errAgain
	}
	return err
}

func (u *userScan) count(id, user string, isIndexed bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.result.Read++
	if user == "" {
		return
	}
	u.result.WithUser++
	if user == u.options.User {
		u.result.IDs = append(u.result.IDs, id)
	} else if !isIndexed {
		u.result.Unindexed++
	}
}
