package offheap

import (
	"bytes"
	"math"
	"runtime"
	"runtime/debug"
	"testing"
	"time"
)

func TestUnreachableArenaIsReturnedToTheKernel(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	a := New()
	a.Put(bytes.Repeat([]byte{1}, 10*pageBytes))
	taken := Bytes()
	used := pagesOf(a)[1]
	if !used.isMapped || taken < 10*pageBytes {
		t.Fatalf("%d bytes are outside the heap", taken)
	}
	for deadline := time.Now().Add(time.Minute); Bytes() > 0; runtime.GC() {
		if time.Now().After(deadline) {
			t.Fatalf("%d bytes are still taken", Bytes())
		}
	}
	if *used.bytes != [pageBytes]byte{} { // the kernel gives zeros for what was discarded
		t.Error("a page still has its contents")
	}
}
