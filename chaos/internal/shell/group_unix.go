//go:build unix

package shell

import (
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// starting lets one process start at a time. A start occupies one of Go's processors until the child runs. On a busy machine, several would
// occupy them all, and stall the lab's switch, which runs in this process.
var starting sync.Mutex

func startGroup(cmd *exec.Cmd) error { return start(cmd, &syscall.SysProcAttr{Setpgid: true}) }

// startSession starts a group that leads a new session. It does not suit the visitors' many commands, because Linux may give each session
// as much processor time as the whole lab.
func startSession(cmd *exec.Cmd) error { return start(cmd, &syscall.SysProcAttr{Setsid: true}) }

func start(cmd *exec.Cmd, attributes *syscall.SysProcAttr) error {
	starting.Lock()
	defer starting.Unlock()
	cmd.SysProcAttr = attributes
	return cmd.Start()
}

// signalGroup signals a command's group, and the other groups of the session if the command leads one.
func signalGroup(cmd *exec.Cmd, signal syscall.Signal) {
	leader := cmd.Process.Pid
	_ = syscall.Kill(-leader, signal) // The group may be empty.
	if cmd.SysProcAttr.Setsid {
		for group := range otherGroups(leader) {
			_ = syscall.Kill(-group, signal) // The group may have ended meanwhile.
		}
	}
}

// otherGroups returns the process groups of a session, except for that of its leader.
func otherGroups(leader int) map[int]bool {
	groups := make(map[int]bool)
	entries, _ := os.ReadDir("/proc") // A system without it shows no other groups.
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		if session, err := unix.Getsid(pid); err != nil || session != leader {
			continue
		}
		if group, err := unix.Getpgid(pid); err == nil && group != leader {
			groups[group] = true
		}
	}
	return groups
}
