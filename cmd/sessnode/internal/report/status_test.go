package report

import (
	"bytes"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestPrintStatus(t *testing.T) {
	for _, tt := range []struct{ document, want string }{
		{`{"node":"n1"}`, ""},
		{`{"node":"n1","events":{}}`, ""},
		{`{"node":"n1","events":{"slot promoted":2}}`, "\nsince start\n  slot promoted  2\n"},
		{`{"node":"n1","events":{"slot promoted":2,"slot claimed empty":3},"warnings":["first","second"]}`,
			"\nsince start\n  slot claimed empty  3\n  slot promoted       2\n\nWARNING: first\n\nWARNING: second\n"},
		{`{"node":"n1","admin":"127.0.0.1:7946"}`, "admin listener at 127.0.0.1:7946\n"},
		{`{"node":"n1","progress":{"restoring":1,"moving":2,"left":3,"left_bytes":45678,"waiting":"settling 6 s"}}`,
			"under way: 1 copy being restored, 2 slots being moved home; 3 slots left, 45 kB; waiting: settling 6 s\n"},
		{`{"node":"n1","progress":{"pauses":7,"pause_p50_ms":2.25,"pause_p99_ms":30}}`,
			"the last 7 hand-offs: pause of 2.2 ms at the median, 30.0 ms at the 99th percentile\n"},
		{`{"node":"n1","store":{"used_bytes":5000,"free_bytes":6000,"archive":{"lag_seconds":0}}}`,
			"on its disk they take 5000 bytes; 6000 bytes are free\nthe archive may lack what is on the disk, until this node is in a cluster\n"},
		{`{"node":"n1","cluster":"c1","store":{"used_bytes":5000,"free_bytes":6000,"archive":{"lag_seconds":0}}}`,
			"on its disk they take 5000 bytes; 6000 bytes are free\nthe archive has all that is on the disk\n"},
		{`{"node":"n1","store":{"used_bytes":5000,"free_bytes":6000,"archive":{"lag_seconds":11.2,"left_bytes":4567,"problem":"refused"}}}`,
			"on its disk they take 5000 bytes; 6000 bytes are free\nthe archive lacks the changes of the last 12 s, 4567 bytes; it takes nothing: refused\n"},
	} {
		var out bytes.Buffer
		if err := PrintStatus(&out, []byte(tt.document), false); err != nil {
			t.Fatal(err)
		}
		_, got, _ := strings.Cut(out.String(), " bytes\n")
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.document, diff)
		}
	}
}
