package rounds

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/sessnode/sessnode/bench/peers/load"
	"github.com/sessnode/sessnode/bench/peers/report"
)

func TestCPUSeconds(t *testing.T) {
	busy := exec.Command("sh", "-c", "while :; do :; done")
	if err := busy.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = busy.Process.Kill()
		_ = busy.Wait()
	}()
	for deadline := time.Now().Add(10 * time.Second); cpuSeconds([]int{busy.Process.Pid}) < 0.05; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("a busy process was counted no 50 ms of CPU time in 10 s")
		}
	}
	both, one := cpuSeconds([]int{busy.Process.Pid, os.Getpid()}), cpuSeconds([]int{os.Getpid()})
	if both < one+0.05 {
		t.Errorf("both processes together took %v s, this one alone %v s", both, one)
	}
}

func TestReadLoopback(t *testing.T) {
	table := []byte("Inter-|\n face |bytes packets\n    lo: 123456     70    0\n  eth0: 9 1 0\n")
	if got := readLoopback(table); got != 123456 {
		t.Errorf("got %v bytes", got)
	}
	if got := readLoopback([]byte("eth0: 9")); got != 0 {
		t.Errorf("got %v bytes without a loopback device", got)
	}
}

func TestVisitFiguresLeaveOutHTTPAndWrongAnswers(t *testing.T) {
	f := visitFigures(load.Counts{Requests: 100, Wrong: 900, Seconds: 2}, usage{servers: 0.5, clients: 9, bytes: 7000, ipv6Bytes: 4000})
	for name, want := range map[string]float64{report.Rate: 50, report.ServerCPU: 5000, report.ServerBytes: 30, report.Wrong: 900} {
		if f[name] != want {
			t.Errorf("%s is %v, want %v", name, f[name], want)
		}
	}
}
