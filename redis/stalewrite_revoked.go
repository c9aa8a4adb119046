package redis

import (
	"context"

	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/replica"
)

// A key is revoked if an operator, a limit or the logout of its user has ended it. Its requests and sockets know nothing of that and keep
// saving, and whoever has stolen its cookie can cause reads at will. So such a key accepts only the writes that its rule says a library
// needs for a new login. The evidence is the tombstone, which all nodes see for as long as the session could have lived.

// guardOf returns the rule under which writes to a key may be dropped: its session rule, or else its user rule, or nil.
func (r Rules) guardOf(key string) *rule {
	if own := r.of(key); own.protects() {
		return own
	}
	if u := r.userRuleOf(key); u != nil {
		return &u.rule
	}
	return nil
}

// isRevoked reports whether a missing key is revoked, given the generation that has ended last.
func (s *Server) isRevoked(ctx context.Context, f *found, ended uint64) (bool, error) {
	if !f.isLoggedOut() || s.conf.Rules.guardOf(f.name.key) == nil {
		return false, nil
	}
	res, err := s.conf.Store.Load(ctx, &replica.Load{Key: f.name.session(ended), Peek: true, Deleted: true})
	if !replica.Gone(err) {
		return false, err
	}
	return res.Session != nil && model.IsImposed(res.Session.Reason), nil
}

// noteRevokedRead records that a client has found a revoked key missing.
func (s *Server) noteRevokedRead(ctx context.Context, rule *rule, by *request, f *found) error {
	switch {
	case rule.is(ruleNewIDs):
		return nil
	case rule.is(ruleSameID):
		by.conn.reads.update(f.name, func(r *lastRead) { *r = lastRead{generation: f.generation, current: true} })
		return nil
	}
	return s.allowReuse(ctx, f)
}

// undoesRevocation reports whether creating a revoked key with the value v is a stale write.
func (r *request) undoesRevocation(rule *rule, f *found, v *value) (stale bool) {
	switch {
	case rule.is(ruleSameID):
		r.conn.reads.update(f.name, func(last *lastRead) { stale = last.generation != f.generation })
		return stale
	case rule.protects():
		return true
	}
	o, _ := r.conn.server.conf.Rules.ownerAfter(f.name.key, v)
	return o.user != ""
}
