package appcheck

import (
	"testing"

	"github.com/sessnode/sessnode/node"
)

func TestApplicationIsEmptyOnlyIfAllWasCounted(t *testing.T) {
	member := func(slots byte, unlisted int) node.Status {
		return node.Status{Applications: node.ApplicationsStatus{SlotBits: []byte{slots}, OtherSessions: unlisted}}
	}
	for name, test := range map[string]struct {
		second node.Status
		want   bool
	}{
		"all slots":            {member(0xf0, 0), true},
		"a slot is moving":     {member(0xf1, 0), true},
		"a slot is missing":    {member(0x71, 0), false},
		"a list is incomplete": {member(0xf0, 1), false},
	} {
		if got := UsageOf([]node.Status{member(0x0f, 0), test.second}, 8).IsEmpty("shop"); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
