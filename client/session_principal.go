package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/sessnode/sessnode/internal/logout"
	"github.com/sessnode/sessnode/replica"
)

// AttrPrincipal is the attribute that holds the principal. Its value bypasses the codec.
const AttrPrincipal = replica.AttrPrincipal

// SetPrincipal records the session's owner, such as a user id, so that all of the owner's sessions can be found. The empty string
// removes the principal. Like [Set], it creates a session if there is none. It fails with [ErrTooLarge] if principal is longer than
// [replica.PrincipalLenMax]; other errors are as for Set.
func SetPrincipal(s *Session, principal string) error {
	if len(principal) > replica.PrincipalLenMax {
		return fmt.Errorf("%w: principal of %d bytes, limit %d", replica.ErrTooLarge, len(principal), replica.PrincipalLenMax)
	}
	if principal == "" {
		return s.change(replica.Change{Name: AttrPrincipal, Delete: true})
	}
	return s.change(replica.Change{Name: AttrPrincipal, Value: []byte(principal)})
}

// Principal returns the session's principal, or "". Errors are those of [Has].
func Principal(s *Session) (string, error) {
	v, _, err := s.value(AttrPrincipal)
	return string(v), err
}

// ListByPrincipal returns the ids of a principal's live sessions; see [SetPrincipal]. An id grants access to its session, so never
// display it. It fails with [ErrBadRequest] if principal is empty; other errors are as for [Sessions].
func (m *Manager) ListByPrincipal(ctx context.Context, principal string) ([]string, error) {
	all, err := m.allOfPrincipal(ctx, principal)
	return slices.DeleteFunc(all.ids, isFormer), err
}

// allOfPrincipal is like ListByPrincipal, with the copies that RenewID has left.
func (m *Manager) allOfPrincipal(ctx context.Context, principal string) (listed, error) {
	if principal == "" {
		return listed{}, fmt.Errorf("list sessions: %w: no principal", replica.ErrBadRequest)
	}
	return sessions(ctx, m.store, m.app, principal)
}

// isFormer reports whether an id is that of a copy that RenewID has left.
func isFormer(id string) bool { return strings.HasPrefix(id, formerMark) }

// destroyAtOnce limits how many sessions are destroyed in parallel.
const destroyAtOnce = 16

// DestroyByPrincipal logs a principal out everywhere and returns the number of sessions that ended. It spares keep, which is nil or
// this request's session. It lists again until none is left, so it also catches a session that got a new id meanwhile (see
// [Session.RenewID]). A login during the call may survive, so change the credentials first.
//
// After any of these errors some sessions may remain, and the call can be repeated:
//   - [ErrChanged] if it gave up, because the principal's sessions kept getting new ids or new ones kept appearing.
//   - [ErrPartial] if a member of the cluster is unreachable.
//   - An error from [Manager.ListByPrincipal], or the joined errors of the [Store].
func (m *Manager) DestroyByPrincipal(ctx context.Context, principal string, keep *Session) (int, error) {
	return m.destroyListed(ctx, func() (listed, error) { return m.allOfPrincipal(ctx, principal) }, keep)
}

// destroyListed destroys the listed sessions except keep until the list stays empty.
func (m *Manager) destroyListed(ctx context.Context, list func() (listed, error), keep *Session) (int, error) {
	var ended atomic.Int64
	partial := false
	err := logout.Repeat(func() (bool, error) {
		all, err := list()
		if err != nil {
			return false, err
		}
		ids := all.ids
		partial = partial || all.partial
		if keep != nil {
			id := keep.exemptFromLogout()
			ids = slices.DeleteFunc(ids, func(other string) bool { return other == id })
		}
		return len(ids) == 0, m.destroyAll(ctx, ids, &ended)
	})
	if err == nil && partial {
		err = ErrPartial
	}
	return int(ended.Load()), err
}

// destroyAll destroys sessions, and counts those that ended. One that has ended already is not an error.
func (m *Manager) destroyAll(ctx context.Context, ids []string, ended *atomic.Int64) error {
	failed := make([]error, len(ids))
	var workers sync.WaitGroup
	for first := range min(destroyAtOnce, len(ids)) {
		workers.Go(func() {
			for i := first; i < len(ids); i += destroyAtOnce {
				failed[i] = m.destroyCounting(ctx, replica.Key{App: m.app, ID: ids[i]}, ended)
			}
		})
	}
	workers.Wait()
	return errors.Join(failed...)
}

// destroyCounting destroys an id. It counts the session unless that is a copy, has expired, or lives on under a new id.
func (m *Manager) destroyCounting(ctx context.Context, key replica.Key, ended *atomic.Int64) error {
	_, _, err := m.commit(ctx, &replica.Commit{Key: key, Destroy: true})
	switch {
	case replica.Gone(err), err == nil && isFormer(key.ID):
		return nil
	case err != nil:
		return fmt.Errorf("destroy session %s: %w", replica.ShortID(key.ID), err)
	}
	fate, err := logout.FateOf(ctx, m.store, key)
	if err == nil && fate == logout.Ended {
		ended.Add(1)
	}
	return err
}
