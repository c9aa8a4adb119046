package redis

import (
	"strings"
	"testing"

	"github.com/sessnode/sessnode/client/clienttest"
)

func TestLoadedScriptWorksAtEveryNode(t *testing.T) {
	store := clienttest.NewStore()
	at := func(app string) *testClient { return dial(t, serveTest(t, Config{Store: store, App: app})) }
	c := at("shop")
	hash := c.do("SCRIPT", "LOAD", "return 7")
	if got := at("shop").do("EVALSHA", hash, "0") + at("shop").do("SCRIPT", "EXISTS", hash) + c.do("KEYS", "*"); got != "7[1][]" {
		t.Errorf("another node: %s", got)
	}
	if got := at("blog").do("EVALSHA", hash, "0"); !strings.HasPrefix(got, "NOSCRIPT") {
		t.Errorf("another application: %s", got)
	}
	c.do("SCRIPT", "FLUSH")
	if got := at("shop").do("SCRIPT", "EXISTS", hash) + c.do("SCRIPT", "EXISTS", hash); got != "[0][0]" {
		t.Errorf("after SCRIPT FLUSH: %s", got)
	}
}

// A script declares one key, changes it, and then uses others. The change counts once.
func TestScriptUsesUndeclaredKeys(t *testing.T) {
	c := dial(t, serveTest(t, Config{}))
	const script = `local n = redis.call('INCR', KEYS[1]) redis.call('SELECT', 2) redis.call('SET', KEYS[1] .. n, n) return redis.call('DBSIZE')`
	if got := c.do("EVAL", script, "1", "k") + c.do("EVAL", script, "1", "k"); got != "12" {
		t.Errorf("got %s", got)
	}
	c.transcript("GET k → 2\nSELECT 2 → OK\nMGET k1 k2 → [1 2]")
}

func TestScriptCannotLeaveItsApplication(t *testing.T) {
	c := dial(t, serveTest(t, Config{}))
	for _, call := range []string{`'AUTH', 'blog', 'key'`, `'HELLO', 3`, `'SELECT', 16`, `'EVAL', 'return 1', 0`, `'MULTI'`, `'CONFIG', 'GET', '*'`} {
		if got := c.do("EVAL", "return redis.call("+call+")", "0"); !strings.HasPrefix(got, "ERR ") {
			t.Errorf("%s: %s", call, got)
		}
	}
}

func TestScriptErrorNamesTheMissingCommand(t *testing.T) {
	got := dial(t, serveTest(t, Config{})).do("EVAL", "return redis.call('BLPOP', 'l', 1)", "0")
	if !strings.Contains(got, "called from script: blpop ("+remedies["blpop"]) {
		t.Errorf("got %s", got)
	}
}

// The rules hold for scripts, on one key and on several.
func TestStaleWriteInAScript(t *testing.T) {
	const key = "sess:0123456789abcdefghijklmnopqrstuv"
	for _, script := range []string{`redis.call('SET', KEYS[1], 'late')`, `redis.call('SET', KEYS[1], 'late') redis.call('INCR', 'saves')`} {
		addr := serveTest(t, Config{})
		slow, logout := dial(t, addr), dial(t, addr)
		slow.transcript("SET " + key + " in EX 60 → OK\nGET " + key + " → in")
		logout.exec("DEL "+key, "INCR logouts")
		slow.do("EVAL", script, "1", key)
		logout.transcript("GET " + key + " → nil\nGET logouts → 1")
	}
}
