package redis

import (
	"errors"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/redis/internal/keyspace"
	"github.com/sessnode/sessnode/replica"
)

// release deletes a lock that is still held, as nearly every library writes it.
const release = `
	if redis.call('get', KEYS[1]) == ARGV[1] then
		return redis.call('del', KEYS[1])
	else
		return 0
	end`

func TestLocksAreTakenReleasedAndLeaveNothing(t *testing.T) {
	store := clienttest.NewStore()
	c := dial(t, serveTest(t, Config{Store: store}))
	hash := hexSHA1([]byte(release))
	for _, step := range []struct{ command, want string }{
		{"SET|PHPREDIS_SESSION:s_LOCK|me|NX|PX|30000", "OK"},
		{"SET|PHPREDIS_SESSION:s_LOCK|other|NX|PX|30000", "nil"},
		{"GET|PHPREDIS_SESSION:s_LOCK", "me"},
		{"EVALSHA|" + hash + "|1|PHPREDIS_SESSION:s_LOCK|me", string(errNoScript)},
		{"EVAL|" + release + "|1|PHPREDIS_SESSION:s_LOCK|other", "0"},
		{"EVAL|" + release + "|1|PHPREDIS_SESSION:s_LOCK|me", "1"},
		{"EVALSHA|" + hash + "|1|PHPREDIS_SESSION:s_LOCK|me", "0"},
		{"SCRIPT|EXISTS|" + hash, "[1]"},
		{"GET|PHPREDIS_SESSION:s_LOCK", "nil"},
		{"SET|PHPREDIS_SESSION:s_LOCK|other|NX|PX|30000", "OK"},
		{"DEL|PHPREDIS_SESSION:s_LOCK", "1"}, // as CodeIgniter does
		{"SET|PHPREDIS_SESSION:s_LOCK|me|NX|EX|30", "OK"},
		{"EVALSHA|" + strings.ToUpper(hash) + "|1|PHPREDIS_SESSION:s_LOCK|me", "1"},
	} {
		if got := c.do(strings.Split(step.command, "|")...); got != step.want {
			t.Errorf("%q: got %q, want %q", step.command, got, step.want)
		}
	}
	for deadline := time.Now().Add(5 * time.Second); store.Sessions() > 0; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d sessions are left of a lock that nobody holds", store.Sessions())
		}
	}
}

func TestLockIsGrantedInOrderOnceItIsFree(t *testing.T) {
	addr := serveTest(t, Config{})
	holder, first, second := dial(t, addr), dial(t, addr), dial(t, addr)
	holder.transcript("SET ci_session:l:lock holder NX PX 30000 → OK")
	first.send("SET", "ci_session:l:lock", "first", "NX", "PX", "30000")
	time.Sleep(20 * time.Millisecond) // so that it is the first to wait
	second.send("SET", "ci_session:l:lock", "second", "NX", "PX", "30000")
	time.Sleep(20 * time.Millisecond)
	started := time.Now()
	holder.do("EVAL", release, "1", "ci_session:l:lock", "holder")
	got := []string{first.receive(), second.receive()}
	if want := []string{"OK", "nil"}; !slices.Equal(got, want) {
		t.Errorf("the first and the second to ask got %q, want %q", got, want)
	}
	if waited := time.Since(started); waited > 2*keyspace.LockWaitMax {
		t.Errorf("answered after %v; they may wait for %v", waited, keyspace.LockWaitMax)
	}
}

// Libraries that share a connection between all requests must not stall on a lock.
func TestLockDoesNotHoldUpOtherCommands(t *testing.T) {
	c := dial(t, serveTest(t, Config{}))
	c.transcript("SET ci_session:l:lock holder NX PX 30000 → OK")
	started := time.Now()
	c.send("SET", "ci_session:l:lock", "other", "NX", "PX", "30000")
	c.send("PING")
	if got := c.receive() + c.receive(); got != "nilPONG" {
		t.Errorf("got %q, want nil and PONG", got)
	}
	if waited := time.Since(started); waited > keyspace.LockWaitMax/2 {
		t.Errorf("PING waited for %v behind a lock", waited)
	}
}

// phpredis asks for its lock again after every reply, and gives up only when the connection closes.
func TestSecondFailedLockOfPHPClosesTheConnection(t *testing.T) {
	const lock = "PHPREDIS_SESSION:s_LOCK"
	take := func(key string) []string { return []string{"SET", key, "me", "NX", "PX", "30000"} }
	inBubble(t, func(t *testing.T, serve func(Config) *pipes) {
		var isDown atomic.Bool
		server := serve(Config{Store: gatedStore{clienttest.NewStore(), func(*replica.Commit) error {
			if isDown.Load() {
				return replica.ErrUnavailable
			}
			return nil
		}}})
		fail := func(c *testClient, key string) {
			t.Helper()
			if got := c.do(take(key)...); !strings.HasPrefix(got, "LOADING") {
				t.Errorf("%s: got %q, want an error", key, got)
			}
		}

		php := server.dial(t)
		isDown.Store(true)
		fail(php, lock)
		isDown.Store(false)
		php.transcript(strings.Join(take(lock), " ") + " → OK\nDEL " + lock + " → 1")
		isDown.Store(true)
		fail(php, lock) // The success between the two failures has ended the row.
		sent := time.Now()
		php.send(take(lock)...)
		if got, err := php.parse(); !errors.Is(err, io.EOF) || time.Since(sent) != phpHangUpDelay {
			t.Errorf("got %q, %v after %v, want a closed connection after %v", got, err, time.Since(sent), phpHangUpDelay)
		}

		other := server.dial(t)
		for range 3 {
			fail(other, "ci_session:s:lock")
		}

		shared := server.dial(t)
		fail(shared, lock)
		shared.send(take(lock)...)
		shared.send("PING")
		if got := shared.receive() + shared.receive(); !strings.HasPrefix(got, "LOADING") || !strings.HasSuffix(got, "PONG") {
			t.Errorf("a shared connection got %q, want an error and PONG", got)
		}
	})
}
