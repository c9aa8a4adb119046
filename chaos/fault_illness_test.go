package chaos

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/sessnode/sessnode/node"
)

func TestIllnessesNeedWhatThePromiseNeeds(t *testing.T) {
	for _, test := range []struct {
		line  string
		nodes int
		lease time.Duration
		want  error
	}{
		{"1s slow-node node-1 15s", 3, 0, nil},
		{"1s flapping-node primary 15s", 3, 0, nil},
		{"1s slow-node node-1 14s", 3, 0, ErrSchedule},
		{"1s flapping-node node-1 15s", 2, 0, ErrSchedule},
		{"1s slow-node node-1 15s", 3, time.Second, ErrSchedule},
		{"1s slow-node * 15s", 3, 0, ErrSchedule},
	} {
		schedule, err := ParseSchedule(strings.NewReader(test.line))
		if err == nil {
			err = Options{Dir: "out", Nodes: test.nodes, Lease: test.lease, Schedule: schedule}.Validate()
		}
		if !errors.Is(err, test.want) {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestOnlyANodeWithoutSlotsRestsAside(t *testing.T) {
	for _, test := range []struct {
		aside string
		held  node.HeldStatus
		want  bool
	}{
		{"node-1", node.HeldStatus{}, true},
		{"node-1", node.HeldStatus{Backup: 1}, false},
		{"node-1", node.HeldStatus{Primary: 1}, false},
		{"node-2", node.HeldStatus{}, false},
	} {
		status := node.Status{Node: "node-1", Held: test.held, Members: []node.MemberStatus{{Name: test.aside, SetAside: true}}}
		if got := restsAside(&status); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}
