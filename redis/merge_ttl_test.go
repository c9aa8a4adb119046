package redis

import (
	"strings"
	"testing"
	"time"
)

// A request changes the session and its TTL. Ten seconds later, a slow request saves what it had read before.
func TestTTLStaysWithTheValueOfItsRequest(t *testing.T) {
	const sixtyDays = "5184000" // A TTL of this length cannot slide.
	tests := []struct{ name, rules, first, slowEntry, slow, wantTTL string }{
		{"a poll does not prolong a privilege", "stamps", "SET K V EX 300", "", "SET K V EX 86400", "290"},
		{"a poll does not shorten a login", "stamps", "SET K V EX 86400", "", "SETEX K 300 V", "86390"},
		{"a poll does not remove a TTL", "stamps", "SET K V EX 300", "", "SET K V", "290"},
		{"nor does MSET", "stamps", "SET K V EX 300", "", "MSET K V x 1", "290"},
		{"a poll does not add a TTL", "stamps", "SET K V", "", "SET K V EX 300", "-1"},
		{"a poll in a transaction", "stamps", "SET K V EX 300", "", "MULTI|SET K V EX 86400|SET x 1|EXEC", "290"},
		{"a poll under merge=*", "merge=*", "SET K V EX 300", "", "SET K V EX 86400", "290"},
		{"a named entry does not prolong a privilege", "merge:theme", "SET K V EX 300", "theme", "SET K V EX 86400", "290"},
		{"the same TTL restarts", "merge:theme", "SET K V EX 300", "theme", "SET K V EX 300", "300"},
		{"the same long TTL restarts", "stamps", "SET K V EX " + sixtyDays, "", "SET K V EX " + sixtyDays, sixtyDays},
		{"an unnamed entry brings its own TTL", "merge:theme", "SET K V EX 300", "page", "SET K V EX 86400", "86400"},
		{"a deadline in the past ends the key", "stamps", "SET K V EX 300", "", "SET K V EXAT 1", "-2"},
	}
	inCluster(t, func(t *testing.T, nodes *cluster) {
		for _, test := range tests {
			c := connectTo(t, New(Config{Store: nodes.Nodes[0].Node, Rules: rulesFor(t, test.rules, "express")}))
			c.do("SET", mergedKey, annsLogin, "EX", "86400")
			slow := c.readSession("GET", mergedKey)
			c.do(spell(test.first, c.readSession("GET", mergedKey).with("sudo", true))...)
			time.Sleep(10 * time.Second)
			if test.slowEntry != "" {
				slow[test.slowEntry] = 1
			}
			for command := range strings.SplitSeq(test.slow, "|") {
				c.do(spell(command, slow.with("", nil))...)
			}
			if got := c.do("TTL", mergedKey); got != test.wantTTL {
				t.Errorf("%s: got a TTL of %s, want %s", test.name, got, test.wantTTL)
			}
		}
	})
}
