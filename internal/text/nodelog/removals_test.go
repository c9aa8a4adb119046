package nodelog

import (
	"maps"
	"testing"
)

func TestRemovals(t *testing.T) {
	const log = `level=INFO msg="slot promoted" node=node-2 slots=40 peer=node-1#00ab silent_ms=510
level=INFO msg="backup evicted" node=node-2 slot=7 epoch=3 peer=node-1#00ab silent_ms=510
level=INFO msg="backup evicted" node=node-2 slots=9 silent_ms=510
level=INFO msg="member up" node=node-2 peer=node-4#00ef
level=INFO msg="backup evicted" node=node-2 slots=2 peer=node-3#00cd silent_ms=600
`
	if got, want := Removals(log), map[string]int{"node-1": 41, "node-3": 2}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
