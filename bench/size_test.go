package bench

import "testing"

func TestSizingFormulas(t *testing.T) {
	headroom := plannedHeadroom(0)
	if data := plannedData(1_000_000, 1024, 4); data != 637_000_000 || plannedProcess(data, headroom) != 846_250_000 {
		t.Errorf("a million sessions of 1 KiB on five nodes, one of them gone: %d, %d", data, plannedProcess(data, headroom))
	}
	if process := plannedProcess(10_000_000, headroom); process != 194_217_728 {
		t.Errorf("a node with 10 MB of data takes %d, want 10 MB, 128 MiB and 50 MB", process)
	}
	if headroom := plannedHeadroom(400 << 20); headroom != 400<<20/8 {
		t.Errorf("headroom with -memory 400MiB: %d, want an eighth", headroom)
	}
}
