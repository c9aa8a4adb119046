package keyspace

import (
	"context"
	"maps"
	"slices"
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
//
// The users of one library can hide that those of another are not found. So with several libraries, it also reads the sessions of each
// until one has a user.
func (s *Space) ScanUsers(ctx context.Context, options userscan.Options) (userscan.Result, error) {
	scan := &userScan{space: s, options: options, comparesLibraries: len(s.rules.Uses) > 1, hasUsers: map[string]bool{}}
	if !s.rules.HasUserRules() && !scan.comparesLibraries {
		return userscan.Result{}, nil
	}
	listing := Listing{Store: s.store, App: options.App, End: model.Databases}
	err := listing.Slots(ctx, func(ids []string) error {
		return parallel.ForAll(ids, func(id string) error { return scan.visit(ctx, id) })
	})
	scan.result.Partial = listing.Partial
	for _, library := range slices.Sorted(maps.Keys(scan.hasUsers)) {
		if !scan.hasUsers[library] {
			scan.result.Userless = append(scan.result.Userless, library)
		}
	}
	return scan.result, err
}

// userScan is one call of ScanUsers.
type userScan struct {
	space             *Space
	options           userscan.Options
	comparesLibraries bool

	mu       sync.Mutex // mu guards the fields below.
	result   userscan.Result
	hasUsers map[string]bool // hasUsers has an entry for each library of which a session was read.
}

func (u *userScan) visit(ctx context.Context, id string) error {
	database := model.ParseID(id).Database
	key, isListed, err := u.space.ListedKey(ctx, u.options.App, database, id, new(datatype.ScanFilter))
	if err != nil || !isListed {
		return err
	}
	if u.space.rules.UserRuleOf(key) == nil && u.libraryInDoubt(key) == "" {
		return nil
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
	u.noteLibrary(n.Key, owner.User != "")
	if u.space.rules.UserRuleOf(n.Key) == nil {
		return nil
	}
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

// libraryInDoubt returns the library of a key if none of its sessions has shown a user yet, or "".
func (u *userScan) libraryInDoubt(key string) string {
	if !u.comparesLibraries {
		return ""
	}
	library := u.space.rules.LibraryWithLogins(key)
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.hasUsers[library] {
		return ""
	}
	return library
}

func (u *userScan) noteLibrary(key string, hasUser bool) {
	library := u.libraryInDoubt(key)
	if library == "" {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.hasUsers[library] = u.hasUsers[library] || hasUser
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
