//go:build unix

package shell

import (
	"os/exec"
	"sync"
	"syscall"
)

// starting lets one process start at a time. A start occupies one of Go's processors until the child runs. On a busy machine, several would
// occupy them all, and stall the lab's switch, which runs in this process.
var starting sync.Mutex

func startGroup(cmd *exec.Cmd) error {
	starting.Lock()
	defer starting.Unlock()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	return cmd.Start()
}

func signalGroup(cmd *exec.Cmd, signal syscall.Signal) {
	_ = syscall.Kill(-cmd.Process.Pid, signal) // The group may be empty.
}
