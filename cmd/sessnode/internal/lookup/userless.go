package lookup

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/sessnode/sessnode/internal/session/directory"
	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/replica"
)

// AppsWithoutUsers returns those applications of a logout in which no session has a user. Either nobody is logged in there, or sessnode
// cannot see the logins, and then cannot block them.
func (f *Finder) AppsWithoutUsers(ctx context.Context, done Logout) (apps []string, err error) {
	for _, app := range done.Apps {
		if done.Ended[app] > 0 || done.Unindexed[app] > 0 {
			continue
		}
		hasUsers, err := f.hasUsers(ctx, app)
		if err != nil {
			return nil, err
		}
		if !hasUsers {
			apps = append(apps, app)
		}
	}
	return apps, nil
}

// LibrariesWithoutUserRule returns, by application, the named libraries for which a node or proxy has no rule that says where the user is.
// It returns none if the nodes are too old to tell their rules.
func (f *Finder) LibrariesWithoutUserRule(ctx context.Context, apps []string) (map[string][]string, error) {
	byApp := map[string][]string{}
	for _, app := range apps {
		inUse, err := f.RulesInUse(ctx, f.client, app)
		if err != nil && !errors.Is(err, errors.ErrUnsupported) {
			return nil, err
		}
		var names []string
		for _, rules := range inUse {
			names = append(names, rules.LibrariesWithoutUserRule()...)
		}
		if len(names) > 0 {
			slices.Sort(names)
			byApp[app] = slices.Compact(names)
		}
	}
	return byApp, nil
}

func (f *Finder) hasUsers(ctx context.Context, app string) (bool, error) {
	r, _, err := directory.Search(ctx, f.client, directory.Query{App: directory.Text(app)}, f.Patience)
	if err != nil { // The nodes count only for the cluster key, and only if this machine reaches all of them.
		return f.peekForUsers(ctx, app)
	}
	return slices.ContainsFunc(r.Counts, func(c directory.Count) bool { return c.WithUser > 0 }), nil
}

// peekForUsers loads an application's sessions without their values, until one has a user.
func (f *Finder) peekForUsers(ctx context.Context, app string) (bool, error) {
	var isFound atomic.Bool
	pager, err := sessions.NewPager(ctx, f.client, replica.List{App: app})
	for slot := 0; err == nil && slot < pager.Slots() && !isFound.Load(); slot++ {
		var ids []string
		if err := pager.Slot(ctx, slot, func(page sessions.Page) { ids = append(ids, page.IDs...) }); err != nil {
			return false, err
		}
		err = sessions.Each(len(ids), func(i int) error {
			s, err := sessions.Peek(ctx, f.client, replica.Key{App: app, ID: ids[i]})
			if s != nil && len(model.Principal(s)) > 0 {
				isFound.Store(true)
			}
			return err
		})
	}
	return isFound.Load(), err
}
