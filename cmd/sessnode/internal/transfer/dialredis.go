package transfer

import (
	"context"
	"fmt"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/secret"
	"github.com/sessnode/sessnode/internal/redis/redistls"
	"github.com/sessnode/sessnode/redis"
)

// dial connects to the server. givenAs is what messages call its URL, which they must not quote.
func (s RedisSource) dial(ctx context.Context, std *display.Streams, givenAs string) (from *redis.Source, err error) {
	password := ""
	if s.PasswordFile != "" {
		if password, err = secret.ReadFile("password file", s.PasswordFile); err != nil {
			return nil, err
		}
	}
	if warning := redistls.Warning(s.URL); warning != "" {
		fmt.Fprintf(std.Err, "WARNING: %s\n", warning)
	}
	dialed := std.Waiting("connecting to the Redis server of " + givenAs)
	from, err = redis.DialSource(ctx, s.URL, password)
	dialed()
	if err != nil && exit.Code(err) == exit.Failed {
		err = exit.AsConfig(err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", givenAs, err)
	}
	return from, nil
}
