package redis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/replica"
)

// SessionOf returns the session that holds a Redis key. For a missing key it returns the session that ended last, or one that does not
// exist. It changes nothing, and the server need not be serving.
func (s *Server) SessionOf(ctx context.Context, app string, database int, key string) (replica.Key, error) {
	f, err := s.find(ctx, name{app, database, key}, &selection{})
	if err == nil && f.session == nil && f.stamp.IsZero() && f.generation > 0 {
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
		if f.session == nil {
			c.DestroyIf = replica.NoSession
		}
		res, err := s.conf.Store.Commit(ctx, &c)
		if isConflict(err) {
			continue
		}
		if err == nil && f.partial {
			if err = s.endOtherGenerations(ctx, f, giveUpAt); err != nil {
				err = fmt.Errorf("the key is deleted here, but may survive on unreachable members: %w", err)
			}
		}
		return res.Copies, err
	}
	return 0, errors.New("other commands kept the key busy; nothing was changed")
}
