package keyspace

import (
	"context"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/replica"
)

// A key is revoked if an operator, a limit or the logout of its user has ended it. Its requests and sockets know nothing of that and keep
// saving, and whoever has stolen its cookie can cause reads at will. So such a key accepts only the writes that its rule says a library
// needs for a new login. The evidence is the tombstone, which all nodes see for as long as the session could have lived.

// loadReason sets the reason of a missing key, if it is logged out and a rule needs to know why.
func (s *Space) loadReason(ctx context.Context, f *Found) error {
	if !f.isLoggedOut() || s.rules.GuardOf(f.Name.Key) == nil {
		return nil
	}
	res, err := s.store.Load(ctx, &replica.Load{Key: f.Name.Session(f.ended), Peek: true, Deleted: true})
	if !replica.Gone(err) {
		return err
	}
	if res.Session != nil {
		f.reason = res.Session.Reason
	}
	return nil
}

func (f *Found) isRevoked() bool { return model.IsImposed(f.reason) }

// isBlocked reports whether the user of a revoked key may not log in.
func (k *keyUse) isBlocked(ctx context.Context) (bool, error) {
	return sessions.IsBlockedID(ctx, k.space.store, k.Name.Session(k.ended))
}
