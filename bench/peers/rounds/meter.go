package rounds

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// ticksPerSecond is the unit of the CPU times in /proc, on every architecture that Go knows.
const ticksPerSecond = 100

// cpuSeconds returns the CPU time of running processes, in user mode and in the kernel. Every process has a clock
// for it, which counts nanoseconds; /proc/PID/stat has hundredths of a second, too coarse for an idle server.
func cpuSeconds(pids []int) float64 {
	sum := 0.0
	for _, pid := range pids {
		var t unix.Timespec
		if err := unix.ClockGettime(processClock(pid), &t); err == nil {
			sum += float64(t.Nano()) / 1e9
		}
	}
	return sum
}

// processClock is the id that clock_getcpuclockid(3) returns: the process's id, inverted, above three bits that mean the
// scheduler's count for a whole process.
func processClock(pid int) int32 { return ^int32(pid)<<3 | 2 }

func number(field []byte) float64 {
	n, err := strconv.ParseFloat(string(field), 64)
	if err != nil {
		return 0
	}
	return n
}

// machineSeconds returns the CPU time of all processes of the machine.
func machineSeconds() float64 {
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0
	}
	line, _, _ := bytes.Cut(stat, []byte("\n"))
	fields := bytes.Fields(line) // "cpu", user, nice, system, idle, iowait, irq, softirq, steal
	if len(fields) < 9 {
		return 0
	}
	sum := 0.0
	for _, i := range []int{1, 2, 3, 6, 7, 8} {
		sum += number(fields[i])
	}
	return sum / ticksPerSecond
}

// loopbackBytes returns the bytes that the loopback device has carried, headers included. In a shared network namespace that
// includes the traffic of other programs.
func loopbackBytes() float64 {
	table, err := os.ReadFile("/proc/self/net/dev")
	if err != nil {
		return 0
	}
	return readLoopback(table)
}

func readLoopback(table []byte) float64 { return numberAfter(table, "lo:") }

// numberAfter returns the first field after a label, or zero.
func numberAfter(table []byte, label string) float64 {
	_, line, found := bytes.Cut(table, []byte(label))
	if fields := bytes.Fields(line); found && len(fields) > 0 {
		return number(fields[0])
	}
	return 0
}

// ipv6Bytes returns the part of loopbackBytes that used IPv6.
func ipv6Bytes() float64 {
	table, _ := os.ReadFile("/proc/self/net/dev_snmp6/lo") // without IPv6 there is no file
	return numberAfter(table, "Ip6InOctets")
}

// compilerSeconds returns the CPU time of the JIT compilers' threads in those processes that are JVMs.
func compilerSeconds(pids []int) float64 {
	sum := 0.0
	for _, pid := range pids {
		threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid)) // the pattern is valid
		for _, thread := range threads {
			// A thread that has ended meanwhile has no files, and counts as zero.
			if name, _ := os.ReadFile(thread + "/comm"); bytes.Contains(name, []byte(" CompilerThre")) {
				stat, _ := os.ReadFile(thread + "/schedstat")
				sum += numberAfter(stat, "") / 1e9
			}
		}
	}
	return sum
}

// availableBytes returns the memory that new processes can use, or zero if that is unknown.
func availableBytes() float64 {
	table, _ := os.ReadFile("/proc/meminfo") // without it there is no number
	return numberAfter(table, "MemAvailable:") * 1024
}

// residentBytes returns the resident memory of processes.
func residentBytes(pids []int) float64 {
	sum := 0.0
	for _, pid := range pids {
		statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
		if err != nil {
			continue
		}
		if fields := bytes.Fields(statm); len(fields) > 1 {
			sum += number(fields[1]) * float64(os.Getpagesize())
		}
	}
	return sum
}
