package sysmem

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Available returns the memory available to this process in bytes: the machine's memory or its cgroup limit, whichever is less. It
// returns 0 if neither is known.
func Available() int {
	least := 0
	take := func(n int) {
		if n > 0 && (least == 0 || n < least) {
			least = n
		}
	}
	take(meminfo("/proc/meminfo"))
	own, _ := os.ReadFile("/proc/self/cgroup")
	for _, file := range cgroupFiles(string(own)) {
		text, err := os.ReadFile(file)
		if err == nil {
			n, _ := strconv.Atoi(strings.TrimSpace(string(text))) // "max" is no limit
			take(n)
		}
	}
	return least
}

// cgroupFiles lists the cgroup v1 and v2 files that may limit the process's memory, given the content of /proc/self/cgroup.
func cgroupFiles(own string) []string {
	var files []string
	for line := range strings.Lines(own) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		kinds, path, _ := strings.Cut(rest, ":")
		root, name := "/sys/fs/cgroup", "memory.max"
		switch {
		case kinds == "":
		case strings.Contains(","+kinds+",", ",memory,"):
			root, name = "/sys/fs/cgroup/memory", "memory.limit_in_bytes"
		default:
			continue
		}
		for dir := filepath.Join("/", path); ; dir = filepath.Dir(dir) {
			files = append(files, filepath.Join(root, dir, name))
			if dir == "/" {
				break
			}
		}
	}
	return files
}

// meminfo is the total memory in a file like /proc/meminfo, in bytes; 0 if it is missing.
func meminfo(file string) int {
	text, err := os.ReadFile(file)
	if err != nil {
		return 0
	}
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) == 3 && f[0] == "MemTotal:" {
			n, _ := strconv.Atoi(f[1])
			return n << 10
		}
	}
	return 0
}
