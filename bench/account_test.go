package bench

import (
	"errors"
	"testing"

	"github.com/sessnode/sessnode/bench/internal/loadgen"
)

// An account must pass what a correct store may answer, and nothing else.
func TestAccountJudgesReads(t *testing.T) {
	acknowledge := func(a *account) { a.acknowledged(a.next()) }
	unsure := func(a *account) { a.next() }
	read := func(v uint64) func(*account) { return func(a *account) { _ = a.read(0, v) } }
	for _, tt := range []struct {
		name    string
		history []func(*account)
		read    uint64
		wrong   bool
	}{
		{"what was acknowledged", []func(*account){acknowledge, acknowledge}, 2, false},
		{"lost", []func(*account){acknowledge, acknowledge}, 1, true},
		{"lost all", []func(*account){acknowledge}, 0, true},
		{"never written", []func(*account){acknowledge}, 2, true},
		{"unknown outcome, took effect", []func(*account){acknowledge, unsure}, 2, false},
		{"unknown outcome, did not", []func(*account){acknowledge, unsure}, 1, false},
		{"unknown outcome, read, then gone", []func(*account){acknowledge, unsure, read(2)}, 1, true},
		{"overwritten by a late one", []func(*account){unsure, acknowledge}, 1, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			a := &account{}
			for _, step := range tt.history {
				step(a)
			}
			if err := a.read(a.floor(), tt.read); errors.Is(err, loadgen.ErrWrong) != tt.wrong {
				t.Errorf("read of %d: %v, want an error: %v", tt.read, err, tt.wrong)
			}
		})
	}
}

// A read that began before an acknowledgement may miss it.
func TestReadIsComparedWithItsCall(t *testing.T) {
	a := &account{}
	a.acknowledged(a.next())
	floor := a.floor()
	a.acknowledged(a.next())
	if err := a.read(floor, 1); err != nil {
		t.Error(err)
	}
}
