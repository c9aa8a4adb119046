package client

import (
	"context"
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/internal/sessions"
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
	return slices.DeleteFunc(all.IDs, model.HasFormerPrefix), err
}

// allOfPrincipal is like ListByPrincipal, with the copies that RenewID has left.
func (m *Manager) allOfPrincipal(ctx context.Context, principal string) (sessions.Listing, error) {
	if principal == "" {
		return sessions.Listing{}, fmt.Errorf("list sessions: %w: no principal", replica.ErrBadRequest)
	}
	return sessions.OfApp(ctx, m.store, m.app, principal)
}

// DestroyByPrincipal logs a principal out everywhere and returns the number of sessions that ended. It spares keep, which is nil or
// this request's session. It lists again until none is left, so it also catches a session that got a new id meanwhile (see
// [Session.RenewID]). A login during the call may survive, so change the credentials first.
//
// After any of these errors some sessions may remain, and the call can be repeated:
//   - [ErrChanged] if it gave up, because the principal's sessions kept getting new ids or new ones kept appearing.
//   - [ErrPartial] if a member of the cluster is unreachable.
//   - An error from [Manager.ListByPrincipal], or the joined errors of the [Store].
func (m *Manager) DestroyByPrincipal(ctx context.Context, principal string, keep *Session) (int, error) {
	return m.destroyListed(ctx, func() (sessions.Listing, error) { return m.allOfPrincipal(ctx, principal) }, keep)
}

// destroyListed destroys the listed sessions except keep.
func (m *Manager) destroyListed(ctx context.Context, list func() (sessions.Listing, error), keep *Session) (int, error) {
	logout := sessions.Logout{Store: m.store, App: m.app}
	if keep != nil {
		logout.Keep = keep.exemptFromLogout
	}
	done, err := logout.Listed(ctx, list)
	if err == nil && done.Partial {
		err = ErrPartial
	}
	return done.Ended, err
}
