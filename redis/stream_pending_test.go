package redis

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/redis/internal/stream"
)

// Redis gets the same entries under a key with a prefix, and must then give the same bytes, apart from idle times and its cursor.
func TestPendingEntriesMatchRedis(t *testing.T) {
	const key = "app_" + stream.Key
	idleTimes := regexp.MustCompile(`(\$1\r\n[abc]\r\n|idle\r\n):\d+`)
	for _, version := range []string{"2", "3"} {
		ask := askBoth(t)
		ask("HELLO", version)
		names := []string{"@", key}
		compare := func(lines string) {
			t.Helper()
			for line := range strings.SplitSeq(strings.NewReplacer(names...).Replace(lines), ";") {
				got, want := ask(strings.Fields(line)...)
				if idleTimes.ReplaceAllString(got.Raw, "$1") != idleTimes.ReplaceAllString(want.Raw, "$1") {
					t.Errorf("RESP%s %s:\ngot  %q\nwant %q", version, line, got.Raw, want.Raw)
				}
			}
		}
		compare(`XGROUP CREATE @ g $ MKSTREAM; XGROUP CREATE @ copy $; XPENDING @ g; XPENDING @ g - + 10; XAUTOCLAIM @ g a 0 0;
			XPENDING @ none; XAUTOCLAIM @ none a 0 0; XCLAIM @ none a 0 1-1; XINFO CONSUMERS @ none; XCLAIM @ g a 0 1-1;
			XPENDING @ g -; XPENDING @ g - + x; XPENDING @ g x + 1; XPENDING @ g IDLE x - + 1; XPENDING @ g IDLE 1 - +; XPENDING @ g - (0-0 1;
			XAUTOCLAIM @ g a x 0; XAUTOCLAIM @ g a 0 x; XAUTOCLAIM @ g a 0 0 COUNT 0; XAUTOCLAIM @ g a 0 0 what;
			XCLAIM @ g a x 1-1; XCLAIM @ g a 0 1-1 what; XINFO; XINFO GROUPS; XINFO what @; XGROUP DESTROY @ g; XGROUP CREATE @ g $`)
		for i := range 3 {
			ask("SET", fmt.Sprint("k", i), "v")
			stream, _ := ask("XREADGROUP", "GROUP", "copy", "a", "STREAMS", key, ">")
			if version == "2" {
				stream = stream.Items[0]
			}
			entry := stream.Items[1].Items[0]
			add := []string{"XADD", key, entry.Items[0].Text}
			for _, word := range entry.Items[1].Items {
				add = append(add, word.Text)
			}
			ask(add...)
			names = append(names, fmt.Sprint("#", i), add[2])
		}
		compare(`XREADGROUP GROUP g b COUNT 1 STREAMS @ >; XREADGROUP GROUP g a STREAMS @ >; XPENDING @ g; XINFO CONSUMERS @ g;
			XPENDING @ g - + 10; XPENDING @ g IDLE 0 0 + 2; XPENDING @ g IDLE 60000 - + 10; XPENDING @ g (#0 (#2 10; XPENDING @ g - + 10 b;
			XPENDING @ g - + -1; XAUTOCLAIM @ g c 60000 0-0; XCLAIM @ g c 60000 #0; XAUTOCLAIM @ g c 0 - COUNT 2 JUSTID; XPENDING @ g;
			XAUTOCLAIM @ g b 0 #2 JUSTID; XCLAIM @ g a 0 #1 1-1 #0 JUSTID; XACK @ g #1; XCLAIM @ g c 0 #1; XPENDING @ g - + 10`)
	}
}

func TestClaimIsADelivery(t *testing.T) {
	inBubble(t, func(t *testing.T, serve func(Config) *pipes) {
		const group = "g kinds=created,expired pattern=k* attempts=2 contents retention=48h"
		c := serve(Config{Store: clienttest.NewStore()}).dial(t)
		c.transcript("XINFO GROUPS sessnode:events → []")
		c.createGroup(group)
		c.do("MSET", "k1", "v", "k2", "v")
		id := c.readEntries("g", "a COUNT 1", ">")[0]["entry"]
		c.transcript("XINFO GROUPS sessnode:events → [[name " + group + " consumers 1 pending 1 last-delivered-id " + id + " entries-read nil lag 1]]")
		c.ack("g", c.readEntries("g", "a", ">"))

		time.Sleep(20 * time.Second)
		c.transcript("XPENDING sessnode:events g - + 9 → [[" + id + " a 20000 1]]\nXAUTOCLAIM sessnode:events g b 20001 0 → [0-0 [] []]")
		if got := c.do("XAUTOCLAIM", stream.Key, "g", "b", "20000", "0"); !strings.Contains(got, id+" [kind created") || !strings.Contains(got, "attempt 2") {
			t.Errorf("got %s, want the second attempt of %s", got, id)
		}
		time.Sleep(29 * time.Second)
		c.readEntries("g", "a", ">").want(t, "kind") // The claim has begun a new timeout.
		c.transcript("XCLAIM sessnode:events g a 0 " + id + " → []")
		c.readEntries("g", "a BLOCK 0", ">").want(t, "kind cause", "dropped/attempts")
	})
}

// The pending entries of a failed primary count as not delivered.
func TestPendingEntriesOfACluster(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		const count = 200
		first, second := c.doors[1].dial(t), c.doors[2].dial(t)
		first.createGroup("g")
		for i := range count {
			first.do("SET", fmt.Sprint("k", i), "v")
		}
		time.Sleep(100 * time.Millisecond)
		first.readEntries("g timeout=1h", "a COUNT 150", ">")
		counts := func() (pending, lag int) {
			got := second.do("XINFO", "GROUPS", stream.Key)
			var last string
			if _, err := fmt.Sscanf(got, "[[name g consumers 1 pending %d last-delivered-id %s entries-read nil lag %d]]", &pending, &last, &lag); err != nil {
				t.Fatalf("%s: %v", got, err)
			}
			return pending, lag
		}
		if pending, lag := counts(); pending != 150 || lag != 50 {
			t.Errorf("%d are pending and %d are not delivered, want 150 and 50", pending, lag)
		}
		second.do("XAUTOCLAIM", stream.Key, "g timeout=1h", "b", "0", "0", "COUNT", "1000")
		if got := len(first.readEntries("g", "b COUNT 1000", "0")); got != 150 {
			t.Errorf("the claim has taken %d entries, want 150", got)
		}
		c.Nodes[0].Kill()
		if pending, lag := counts(); pending+lag != count || pending >= 150 {
			t.Errorf("after a failover %d are pending and %d are not delivered, want fewer than 150, and %d together", pending, lag, count)
		}
	})
}
