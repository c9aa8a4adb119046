package cpulimit

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

// periodMicros is the kernel's default period, which Docker and Kubernetes use too. A group that has used up its share waits for the next one.
const periodMicros = 100_000

// Group is a control group with a CPU limit.
type Group struct{ dir string }

// New creates a group whose processes together get a share of one core. The caller must close it.
func New(share float64) (*Group, error) {
	quotaMicros := strconv.Itoa(int(share * periodMicros))
	root, file, limit := "/sys/fs/cgroup/cpu", "cpu.cfs_quota_us", quotaMicros
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil { // Only version 2 of control groups has this file.
		root, file, limit = "/sys/fs/cgroup", "cpu.max", fmt.Sprint(quotaMicros, " ", periodMicros)
	}
	dir, err := os.MkdirTemp(root, "sessnode-")
	if err != nil {
		return nil, fmt.Errorf("limiting the CPU needs Linux and root: %w", err)
	}
	g := &Group{dir}
	if err := g.write(file, limit); err != nil {
		return nil, errors.Join(fmt.Errorf("limit the CPU: %w", err), g.Close())
	}
	return g, nil
}

// Add moves a process with all its threads into the group.
func (g *Group) Add(pid int) error { return g.write("cgroup.procs", strconv.Itoa(pid)) }

// Close removes the group, whose processes must have ended.
func (g *Group) Close() error { return os.Remove(g.dir) }

func (g *Group) write(file, text string) error {
	return os.WriteFile(filepath.Join(g.dir, file), []byte(text), 0o600)
}
