package libraries_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/internal/harness/resp"
	"github.com/sessnode/sessnode/internal/harness/testsite"
)

// withUserRule adds the rule that says where the user is, if the library's row does not.
func (a *application) withUserRule(rules string) string {
	if a.row().User != "" {
		return rules
	}
	return rules + ",user:" + cmp.Or(a.userPath, "user") + "=" + cmp.Or(a.row().Prefix, ownPrefix) + "*"
}

// mergeFlags returns the flags of a node or proxy for startMergingSite.
func (a *application) mergeFlags(rules string) []string {
	setting := a.library
	if a.row().Merging.NeedsPrefix {
		setting = a.settingWithPrefix()
	}
	return []string{"-redis-sessions", setting, "-redis-rules", a.withUserRule(rules)}
}

func (a *application) startMergingSite(t *testing.T, redis string) *site {
	t.Helper()
	if a.row().Merging.NeedsPrefix {
		return startSite(t, a, redis, ownPrefix)
	}
	return startSite(t, a, redis, "")
}

// testOtherMergeRules plays the races with no entry named, with all entries merged, and in the middle of an upgrade.
func (a *application) testOtherMergeRules(t *testing.T) {
	for _, test := range []struct {
		name, rule  string
		wantKept    int
		wantLost    []string
		wantWarning bool
	}{
		{"stamps", "stamps", 1, []string{"removal", "second save"}, false},
		{"every entry", "merge=*", parallelChanges, []string{"reset"}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := startClusterWith(t, append(a.mergeFlags(test.rule), "-lease", "5s")...)
			if r := a.startMergingSite(t, c.redis).playMergeRaces(t); r.kept != test.wantKept || !slices.Equal(r.lost, test.wantLost) {
				t.Errorf("%d changes were kept and the races %q were lost, want %d and %q", r.kept, r.lost, test.wantKept, test.wantLost)
			}
			if warning := c.warning(t); (warning != "") != test.wantWarning {
				t.Errorf("the status has the warning %q, want one: %t", warning, test.wantWarning)
			}
		})
	}
	if *released != "" {
		t.Run("beside v0.6", func(t *testing.T) {
			c, _ := a.startMixedCluster(t)
			a.startMergingSite(t, c.redis).playMergeRaces(t).checkNothingLost(t, "beside nodes of v0.6")
		})
	}
}

// startMixedCluster starts a node with named entries, and two of v0.6 with merge=*. One of those serves Redis clients at oldRedis.
func (a *application) startMixedCluster(t *testing.T) (c *cluster, oldRedis string) {
	t.Helper()
	c = newCluster(t, "-lease", "5s")
	c.Nodes[0].Args = append(c.Nodes[0].Args, a.mergeFlags(namedEntries)...)
	oldRedis = testsite.FreeAddr(t)
	c.Nodes[1].Args = append(c.Nodes[1].Args, "-redis", oldRedis)
	for _, old := range c.Nodes[1:] {
		old.Binary = *released
		old.Args = append(old.Args, a.mergeFlags("merge=*")...)
	}
	c.start(t)
	return c, oldRedis
}

// testStampsBetweenReleases reads through one release and writes through the other, as a pool behind a load balancer does.
func testStampsBetweenReleases(t *testing.T) {
	const key, forBob = "sess:0123456789abcdef0123456789abcdef", `{"passport":{"user":"eve"},"for":"bob","code":1}`
	c, oldRedis := (&application{library: "express"}).startMixedCluster(t)
	for reader, writer := range map[string]string{c.redis: oldRedis, oldRedis: c.redis} {
		for _, test := range []struct{ meanwhile, want string }{
			{`{"passport":{"user":"eve"},"for":"ann","code":2}`, `{"passport":{"user":"eve"},"for":"bob","code":3}`},
			{`{"passport":{}}`, `{"passport":{}}`},
		} {
			send(t, reader, "SET", key, forBob)
			slow := send(t, reader, "GET", key)
			send(t, reader, "SET", key, test.meanwhile)
			send(t, writer, "SET", key, strings.Replace(slow, `"code":1`, `"code":3`, 1))
			if got := send(t, writer, "GETRANGE", key, "0", "-1"); got != test.want { // This command adds no stamp.
				t.Errorf("after %s, got %s, want %s; the writer is of v0.6: %t", test.meanwhile, got, test.want, writer == oldRedis)
			}
		}
	}
}

// send returns the text of the reply to one command.
func send(t *testing.T, redis string, words ...string) string {
	t.Helper()
	conn, err := resp.Dial("tcp", redis, answerLimit)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	reply, err := conn.Do(words...)
	if err != nil {
		t.Fatal(err)
	}
	return reply.Text
}
