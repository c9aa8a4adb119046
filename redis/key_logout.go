package redis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/replica"
)

// SessionOf returns the session that holds a Redis key. For a missing key it returns the session that ended last, or one that does not
// exist. It changes nothing, and the server need not be serving.
func (s *Server) SessionOf(ctx context.Context, app string, database int, key string) (replica.Key, error) {
	f, err := s.find(ctx, name{app, database, key}, &selection{})
	if err == nil && f.Session == nil && f.stamp.IsZero() && f.generation > 0 {
		f.generation--
	}
	return f.name.session(f.generation), err
}

// Logout deletes a key for an operator, as DEL does under a session rule, whatever the rules are. It records the logout of a missing key
// too. copies is the number of nodes that are known to have it. The server need not be serving.
func (s *Server) Logout(ctx context.Context, app string, database int, key string) (copies int, err error) {
	n := name{app, database, key}
	for giveUpAt, waited := time.Now().Add(writeTimeout), time.Duration(0); time.Now().Before(giveUpAt); {
		f, err := s.findSettled(ctx, n, &selection{})
		if err != nil {
			return 0, err
		}
		if s.foreignHold(&f, nil, time.Now()) == model.AttrRedisRename {
			waited += awaitHold(ctx, waited)
			continue
		}
		// The logout of a live session has no condition, so that a busy writer cannot put the logout off.
		c := replica.Commit{Key: n.session(f.generation), Destroy: true, Reason: replica.ReasonOperator}
		if f.Session == nil {
			c.DestroyIf = replica.NoSession
		}
		res, err := s.conf.Store.Commit(ctx, &c)
		if isConflict(err) {
			continue
		}
		if err == nil {
			err = s.endUnreachable(ctx, f, giveUpAt)
		}
		return res.Copies, err
	}
	return 0, errors.New("other commands kept the key busy; nothing was changed")
}

// EndSession ends a session that a listing has returned, whether or not it is a Redis key. Unlike Logout it spares a later session under
// the same key, which may be another user's. wasLive is false if the session had ended already. The server need not be serving.
func (s *Server) EndSession(ctx context.Context, key replica.Key, reason replica.Reason) (wasLive bool, err error) {
	var stored *replica.Session
	if model.ParseID(key.ID).Hashed {
		if stored, err = sessions.Peek(ctx, s.conf.Store, key); err != nil {
			return false, err
		}
	}
	database, redisKey, ok := model.KeyOf(key.ID, stored)
	if !ok || replica.WellFormedID(key.ID) || model.HasFormerPrefix(key.ID) {
		return sessions.End(ctx, s.conf.Store, key, reason)
	}
	// It does not wait for a RENAME, which may be waiting for the user's record and then finds its source ended.
	f, err := s.find(ctx, name{key.App, database, redisKey}, &selection{})
	if err != nil {
		return false, err
	}
	if wasLive, err = sessions.End(ctx, s.conf.Store, key, reason); err == nil && f.name.session(f.generation) == key {
		err = s.endUnreachable(ctx, f, time.Now().Add(writeTimeout))
	}
	return wasLive, err
}

// endUnreachable completes the logout of f if a member is unreachable.
func (s *Server) endUnreachable(ctx context.Context, f found, giveUpAt time.Time) error {
	if !f.partial {
		return nil
	}
	if err := s.endOtherGenerations(ctx, f, giveUpAt); err != nil {
		return fmt.Errorf("the key is deleted here, but may survive on unreachable members: %w", err)
	}
	return nil
}
