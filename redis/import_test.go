package redis

import (
	"strings"
	"testing"

	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/internal/harness/testcluster"
	"github.com/sessnode/sessnode/internal/harness/testcluster/servers"
)

func TestImportedSessionHasItsLabel(t *testing.T) {
	addr, store := servers.StartRedis(t).Addr, clienttest.NewStore()
	redis, here := dial(t, addr), dial(t, serveTest(t, Config{Store: store, Rules: testRules(t)}))
	redis.do("SET", "sess:u1", `{"u":"ann","l":"Firefox"}`)
	redis.do("HSET", "sess:u2", "u", "bob", "l", "Safari")
	redis.do("SET", "sess:u3", `{"u":"ann","l":"Opera"}`)
	here.do("SET", "sess:u3", `{"u":"eve"}`) // This write wins, and must not get Ann's label.
	source, err := DialSource(t.Context(), "redis://"+addr, "")
	if err != nil {
		t.Fatal(err)
	}
	defer source.Close()

	// The second import has no rules, and must keep the users and labels of the first.
	for i, rules := range []Rules{testRules(t), {}} {
		s := New(Config{Store: store, Rules: rules, Log: testcluster.Logger(t)})
		err := s.TakeOver(t.Context(), source, "", func(key TakenOver) error {
			if key.NoUser {
				t.Errorf("import %d: %s has no user", i+1, key.Key)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		for user, want := range map[string]string{"ann": "Firefox", "bob": "Safari", "eve": ""} {
			if got := here.do("SESSION.DEVICES", user); !strings.Contains(got, "label "+want+" created") {
				t.Errorf("import %d: %s has the devices %s, want the label %q", i+1, user, got, want)
			}
		}
	}
}
