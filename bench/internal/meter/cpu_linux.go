package meter

import "golang.org/x/sys/unix"

// processSeconds reads a process's CPU clock, which counts nanoseconds; /proc/PID/stat is too coarse for an idle server. The clock's
// id is that of clock_getcpuclockid(3): the process's id, inverted, above three bits that mean the scheduler's count for a whole process.
func processSeconds(pid int) float64 {
	var t unix.Timespec
	if pid <= 0 || unix.ClockGettime(^int32(pid)<<3|2, &t) != nil { // The id 0 would mean this process.
		return 0
	}
	return float64(t.Nano()) / 1e9
}
