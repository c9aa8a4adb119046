package openfiles

import (
	"syscall"
	"testing"
)

func TestClientsLeaveAReserve(t *testing.T) {
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 1024, Max: 1024}); err != nil {
		t.Fatal(err)
	}
	var got [2]int
	for _, kind := range []Kind{Redis, Native} {
		for ; kind.Take(); got[kind]++ {
			defer kind.Release()
		}
	}
	if want := [2]int{672, 96}; got != want || PendingMax() != 64 || Warnings() == nil {
		t.Errorf("%v clients were admitted, want %v; %d may be pending, and the warnings are %q", got, want, PendingMax(), Warnings())
	}
}
