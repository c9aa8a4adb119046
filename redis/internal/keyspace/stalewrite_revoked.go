package keyspace

import (
	"context"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/rules"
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

// noteRevokedRead records that a client has found a revoked key missing, if that allows a new login under it.
func (s *Space) noteRevokedRead(ctx context.Context, rule *rules.Rule, by *Caller, f *Found) error {
	switch {
	case rule.Is(rules.NewIDs) && f.reason != replica.ReasonOperator:
		return nil // An operator may end the key of any application, also of one that reuses ids under a default rule.
	case rule.Is(rules.NewIDs), rule.Is(rules.Pooled):
		if blocked, err := sessions.IsBlockedID(ctx, s.store, f.Name.Session(f.ended)); blocked || err != nil {
			return err
		}
	}
	if !rule.TracksConnections() {
		return s.allowReuse(ctx, f)
	}
	by.Client.reads.update(f.Name, func(r *lastRead) {
		if rule.Is(rules.SameID) || !r.mayWrite() { // Under rules.NewIDs, the request that has read the session may share this connection.
			*r = lastRead{generation: f.Generation, current: true}
		}
	})
	return nil
}

// undoesRevocation reports whether creating a revoked key with the value v is a stale write.
func (s *Space) undoesRevocation(by *Caller, rule *rules.Rule, f *Found, v *datatype.Value) (stale bool) {
	switch {
	case rule.TracksConnections():
		by.Client.reads.update(f.Name, func(last *lastRead) { stale = last.generation != f.Generation })
		return stale
	case rule.Protects():
		return true
	}
	o, _ := s.rules.OwnerAfter(f.Name.Key, v)
	return o.User != ""
}
