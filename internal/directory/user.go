package directory

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/sessnode/sessnode/replica"
)

// Store reads sessions. A node and a client both implement it.
type Store interface {
	Load(ctx context.Context, l *replica.Load) (replica.Result, error)
	List(ctx context.Context, l *replica.List) (replica.Result, error)
	Slots(ctx context.Context) (int, error)
}

// UserSessions is what [OfUser] has found.
type UserSessions struct {
	Sessions []Entry // newest first
	Total    int     // more than len(Sessions) if the user has more than were asked for
	Partial  bool    // a member is unreachable, and may hold others
}

// OfUser describes up to most sessions of a user in the given applications. It takes one request per node and application, and one per
// session, however many sessions others have. It extends no session.
func OfUser(ctx context.Context, store Store, apps []string, user string, most int) (UserSessions, error) {
	keys, partial, err := KeysOfUser(ctx, store, apps, user)
	if err != nil {
		return UserSessions{}, err
	}
	keys = slices.DeleteFunc(keys, func(k replica.Key) bool { return IsCopy(k.ID) })
	loaded := make([]*replica.Session, min(len(keys), most))
	err = Each(len(loaded), func(i int) error {
		res, err := store.Load(ctx, &replica.Load{Key: keys[i], Peek: true, Only: &replica.Selection{}})
		if loaded[i] = res.Session; replica.Gone(err) {
			return nil
		}
		return err
	})
	if err != nil {
		return UserSessions{}, fmt.Errorf("load sessions: %w", err)
	}
	found := UserSessions{Total: len(keys), Partial: partial}
	for _, s := range loaded {
		if s == nil { // it has ended meanwhile
			found.Total--
		} else {
			found.Sessions = append(found.Sessions, EntryOf(s))
		}
	}
	slices.SortFunc(found.Sessions, newestFirst)
	return found, nil
}

// KeysOfUser returns the keys of a user's live sessions in the given applications, with the copies under former ids. partial means that a
// member is unreachable, and may hold others.
func KeysOfUser(ctx context.Context, store Store, apps []string, user string) (keys []replica.Key, partial bool, err error) {
	if user == "" {
		return nil, false, fmt.Errorf("%w: the user's name is empty", replica.ErrBadRequest)
	}
	var mu sync.Mutex // guards keys and partial
	principals := principalsOf(user)
	err = Each(len(apps)*len(principals), func(i int) error {
		l := replica.List{App: apps[i/len(principals)], Principal: principals[i%len(principals)]}
		return list(ctx, store, l, func(ids []string, isPartial bool) {
			mu.Lock()
			defer mu.Unlock()
			for _, id := range ids {
				keys = append(keys, replica.Key{App: l.App, ID: id})
			}
			partial = partial || isPartial
		})
	})
	return keys, partial, err
}

// principalsOf returns the forms in which a user's name may be stored. The Java libraries store the hash of a name that is too long, or
// that looks like a hash.
func principalsOf(user string) (forms []string) {
	const hashed = "sha256:"
	if len(user) <= replica.PrincipalLenMax {
		forms = append(forms, user)
	}
	if len(forms) == 0 || strings.HasPrefix(user, hashed) {
		sum := sha256.Sum256([]byte(user))
		forms = append(forms, hashed+hex.EncodeToString(sum[:]))
	}
	return forms
}

// list passes on the ids that l selects in all slots, each once.
func list(ctx context.Context, store Store, l replica.List, pass func(ids []string, partial bool)) error {
	slots, err := store.Slots(ctx)
	if err != nil {
		return err
	}
	done := make([]bool, slots)
	for slot := range uint32(slots) {
		l.Slot, l.MoreSlots, l.After = slot, uint32(slots)-1-slot, ""
		for !done[slot] {
			res, err := store.List(ctx, &l)
			if err != nil {
				return fmt.Errorf("list sessions: %w", err)
			}
			pass(slices.DeleteFunc(slices.Clone(res.IDs), func(id string) bool { return done[replica.SlotOf(id, slots)] }), res.Partial)
			if len(res.Slots) == 0 && len(res.IDs) >= replica.ListMax {
				l.After = res.IDs[len(res.IDs)-1]
				continue
			}
			for _, other := range append(res.Slots, slot) {
				if int(other) < slots {
					done[other] = true
				}
			}
		}
	}
	return nil
}

// atOnce bounds the parallel calls of Each.
const atOnce = 16

// Each calls do for 0 to count-1, some in parallel. Each of its goroutines stops at its first error.
func Each(count int, do func(i int) error) error {
	failed := make([]error, min(count, atOnce))
	var workers sync.WaitGroup
	for first := range failed {
		workers.Go(func() {
			for i := first; i < count && failed[first] == nil; i += atOnce {
				failed[first] = do(i)
			}
		})
	}
	workers.Wait()
	if i := slices.IndexFunc(failed, func(err error) bool { return err != nil }); i >= 0 {
		return failed[i]
	}
	return nil
}
