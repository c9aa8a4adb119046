package pages

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/sessnode/sessnode/bench/internal/loadgen"
)

const sessionTTL = 30 * time.Minute

// multiplexed sends the commands of connect-redis for all visitors over one connection, and does nothing else. Like ioredis and Lettuce, it
// sends a command without waiting for the replies to earlier ones.
type multiplexed struct {
	client *redis.Client
	shared *redis.AutoPipeliner
}

func newMultiplexed(addr string) (multiplexed, error) {
	client := redis.NewClient(&redis.Options{Addr: addr})
	shared, err := client.AutoPipelineWithOptions(&redis.AutoPipelineOptions{FullDuplex: true, NumShards: 1})
	return multiplexed{client, shared}, err
}

func (m multiplexed) login(ctx context.Context, v *visitor) error {
	const idLength = 32 // This is the length of express-session's ids.
	v.session = "sess:" + (rand.Text() + rand.Text())[:idLength]
	return m.save(ctx, v)
}

func (m multiplexed) show(ctx context.Context, v *visitor, adds bool) error {
	before := visitor{user: v.user, items: v.items}
	if adds {
		before.items--
	}
	session, err := m.shared.Get(ctx, v.session).Result()
	switch {
	case err != nil:
		return err
	case !strings.HasPrefix(session, before.greeting()):
		return fmt.Errorf("%w: the session lacks %q: %.100q", loadgen.ErrWrong, before.greeting(), session)
	case adds:
		return m.save(ctx, v)
	}
	return m.shared.Expire(ctx, v.session, sessionTTL).Err()
}

func (m multiplexed) save(ctx context.Context, v *visitor) error {
	return m.shared.Set(ctx, v.session, v.greeting()+profile, sessionTTL).Err()
}

func (m multiplexed) close() { _ = m.client.Close() } // No command is in flight.
