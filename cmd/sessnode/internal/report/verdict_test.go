package report

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/node"
)

func TestVerdictCoversAllMembers(t *testing.T) {
	const linked, cut = `"members": [{"name": "a"}, {"name": "b", "connected": true}]`, `"members": [{"name": "a"}, {"name": "b"}]`
	const one = "1 problem needs attention.\n  "
	for _, test := range []struct{ own, other, want string }{
		{linked, `"node": "b", "ready": true`, "Everything is fine."},
		{`"missing": [{"name": "b"}]`, ``, "Waiting for 1 member."},
		{linked, `"node": "b", "ready": true, "warnings": ["full\u001b"]`, one + `b: full\x1b`},
		{linked + `, "warnings": ["full"]`, `"node": "b", "ready": true, "warnings": ["full"]`, one + "a: see 1 warning at the end"},
		{cut, `"node": "b", "reason": "its disk is damaged"`, one + "b: not ready: its disk is damaged"},
		{cut, `"node": "b", "ready": true`, one + "b: it runs, but a has no connection to it"},
		{cut, ``, one + "b: no answer to this node, so its figures are missing: check its process and the network to it"},
		{linked, ``, one + "b: no answer to this command, although a is connected to it: if it still runs, run the command on its machine"},
	} {
		var all []node.Status
		if err := json.Unmarshal([]byte(`[{"node": "a", "ready": true, `+test.own+`}, {`+test.other+`}]`), &all); err != nil {
			t.Fatal(err)
		}
		var got strings.Builder
		PrintVerdict(&got, all[0], all)
		if got.String() != test.want+"\n" {
			t.Errorf("%s and %s: got %q, want %q", test.own, test.other, &got, test.want)
		}
	}
}
