package transfer

import (
	"cmp"
	"context"
	"fmt"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/secret"
	"github.com/sessnode/sessnode/redis"
	"github.com/sessnode/sessnode/replica"
)

// RedisSource has the flags that select the Redis server and the keys to import.
type RedisSource struct {
	URL, Match, PasswordFile string
	SkipOtherTypes           bool
	Rules                    flagvalue.RedisRules
}

// ImportRedis imports the sessions of a Redis server.
func ImportRedis(ctx context.Context, std *display.Streams, conn remote.Flags, source RedisSource) error {
	password := ""
	if source.PasswordFile != "" {
		var err error
		if password, err = secret.ReadFile("password file", source.PasswordFile); err != nil {
			return err
		}
	}
	dialed := std.Waiting("connecting to the Redis server of -from")
	from, err := redis.DialSource(ctx, source.URL, password)
	if dialed(); err != nil && exit.Code(err) == exit.Failed {
		err = exit.AsConfig(err)
	}
	if err != nil {
		return fmt.Errorf("-from: %w", err)
	}
	defer from.Close()
	c, err := remote.Dial(ctx, std, conn)
	if err != nil {
		return err
	}
	defer c.Close()
	var tally importTally
	done := std.Track("importing", tally.progress)
	server := redis.New(redis.Config{Store: newRetryingStore(c), App: c.App(), CurrentLifetimeMax: c.LifetimeMax, Rules: source.Rules.Rules})
	err = server.TakeOver(ctx, from, source.Match, func(k redis.TakenOver) error {
		s := &replica.Session{Key: replica.Key{App: c.App(), ID: k.Key}}
		if k.Ended {
			s.Ending = replica.Expired
		}
		return tally.count(s, k.Err)
	})
	done()
	refused := tally.print(std.Out)
	if refused == nil && tally.otherTypes && !source.SkipOtherTypes {
		refused = fmt.Errorf("%w: only strings, hashes, sets and sorted sets are supported; exclude the other keys with -match, or skip them with -skip-other-types", exit.ErrNotAllImported)
	}
	return cmp.Or(explain(err), refused)
}
