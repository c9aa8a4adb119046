package report

import (
	"bytes"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sessnode/sessnode/node"
)

func TestStatusAddsUpBacklogs(t *testing.T) {
	const own = `{"node":"n1","later":1,"members":[{"name":"n1"},{"name":"n2"},{"name":"n3"}],"warnings":["old"],
		"groups":[{"app":"shop","group":"audit","events":1,"bytes":10,"age_seconds":400.5,"dropped":1,"contents_dropped":2,"warnings":["old"]}]}`
	document, err := WithClusterGroups([]byte(own), []node.Status{
		{Node: "n1", Groups: []node.GroupStatus{{App: "shop", Group: "audit", Events: 100}}},
		{Node: "n2", Groups: []node.GroupStatus{
			{App: "a\x1b", Group: "mail"},
			{App: "shop", Group: "audit", Events: 2, Bytes: 20, AgeSeconds: 350, Dropped: 3, ContentsDropped: 4, Warnings: []string{"old", "lost"}},
		}},
	})
	if err != nil || !bytes.Contains(document, []byte(`"later":1`)) {
		t.Fatalf("%s, %v: want a document with the unknown field", document, err)
	}
	var out bytes.Buffer
	if err := PrintStatus(&out, document, false); err != nil {
		t.Fatal(err)
	}
	const want = `
GROUP  APPLICATION  WAITING  BYTES  OLDEST  DROPPED  WITHOUT CONTENTS
mail   "a\x1b"      0        0      -       0        0
audit  shop         3        30     6m40s   4        6

WARNING: old

WARNING: lost

WARNING: the backlogs leave out the slots of n3, which did not answer: ask again
  id: backlogs-incomplete; runbook: docs/operations/runbooks.md#a-node-is-not-ready
`
	_, got, _ := strings.Cut(out.String(), " bytes\n")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestStatusWithoutGroupsIsUnchanged(t *testing.T) {
	const own = `{"node":"n1","members":[{"name":"n1"},{"name":"n2"}]}`
	got, err := WithClusterGroups([]byte(own), nil)
	if string(got) != own || err != nil {
		t.Errorf("got %s, %v, want the node's document", got, err)
	}
}
