package distance

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Role is the subcommand under which a program that calls [Start] must call [Relay].
const Role = "relay"

// packetsMax limits the packets that the relay holds. As many again wait in the device, which drops any further ones.
const packetsMax = 4096

// Relay delays packets until the process is killed. Its argument is the round trip.
func Relay(args []string) error {
	if len(args) != 1 {
		return errors.New("usage: " + Role + " ROUND_TRIP")
	}
	roundTrip, err := time.ParseDuration(args[0])
	if err != nil {
		return err
	}
	r := &relay{delay: roundTrip / 2}
	if r.device, err = openDevice(); err != nil {
		return err
	}
	runtime.GOMAXPROCS(1)
	if err := outrankOthers(); err != nil {
		fmt.Fprintln(os.Stderr, "the relay has no real-time priority, so the round trip grows under load:", err)
	}
	for err == nil {
		err = errors.Join(r.wait(), r.receive(), r.deliver())
	}
	return err
}

// outrankOthers gives this process real-time priority, because packets on a real network wait for no CPU.
func outrankOthers() error {
	threads, err := os.ReadDir("/proc/self/task")
	for _, thread := range threads {
		id, _ := strconv.Atoi(thread.Name()) // The directory holds only numbers.
		err = errors.Join(err, unix.SchedSetAttr(id, &unix.SchedAttr{Policy: unix.SCHED_FIFO, Priority: 1}, 0))
	}
	return err
}

// relay holds the packets in flight. Its system calls bypass the Go scheduler, whose timers can be a millisecond late, and whose threads
// would take CPU time from what is measured.
type relay struct {
	device int
	delay  time.Duration
	buffer [packetBytesMax]byte

	held         [packetsMax]packet // held is a ring, in the order of arrival.
	first, count int
}

type packet struct {
	due   time.Time
	bytes []byte
}

// wait returns when a packet has arrived or is due, or after a signal.
func (r *relay) wait() error {
	var timeout *unix.Timespec
	if r.count > 0 {
		left := unix.NsecToTimespec(int64(max(time.Until(r.held[r.first].due), 0)))
		timeout = &left
	}
	poll := unix.PollFd{Fd: int32(r.device), Events: unix.POLLIN}
	_, _, errno := unix.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&poll)), 1, uintptr(unsafe.Pointer(timeout)), 0, 0, 0)
	if errno != 0 && errno != unix.EINTR {
		return fmt.Errorf("wait for a packet: %w", errno)
	}
	return nil
}

// receive takes the packets that have arrived.
func (r *relay) receive() error {
	for r.count < packetsMax {
		size, errno := r.transfer(unix.SYS_READ, r.buffer[:])
		switch {
		case errno == unix.EAGAIN:
			return nil
		case errno != 0:
			return fmt.Errorf("read a packet: %w", errno)
		case !isIPv4(r.buffer[:size]): // The kernel sends IPv6 router solicitations to every new device.
			continue
		}
		p := &r.held[(r.first+r.count)%packetsMax]
		p.due = time.Now().Add(r.delay)
		p.bytes = append(p.bytes[:0], r.buffer[:size]...)
		swapAddresses(p.bytes)
		r.count++
	}
	return nil
}

// deliver hands back the packets that are due.
func (r *relay) deliver() error {
	for now := time.Now(); r.count > 0 && !r.held[r.first].due.After(now); r.count-- {
		if _, errno := r.transfer(unix.SYS_WRITE, r.held[r.first].bytes); errno != 0 {
			return fmt.Errorf("write a packet: %w", errno)
		}
		r.first = (r.first + 1) % packetsMax
	}
	return nil
}

// transfer reads or writes one packet.
func (r *relay) transfer(call uintptr, bytes []byte) (size int, errno unix.Errno) {
	n, _, errno := unix.RawSyscall(call, uintptr(r.device), uintptr(unsafe.Pointer(&bytes[0])), uintptr(len(bytes)))
	return int(n), errno
}

// These are the offsets in an IPv4 header, from RFC 791.
const (
	sourceOffset      = 12
	destinationOffset = 16
	optionsOffset     = 20
)

func isIPv4(packet []byte) bool { return len(packet) >= optionsOffset && packet[0]>>4 == 4 }

// swapAddresses exchanges source and destination. The checksums stay valid, because they add up both.
func swapAddresses(packet []byte) {
	source, destination := (*[4]byte)(packet[sourceOffset:]), (*[4]byte)(packet[destinationOffset:])
	*source, *destination = *destination, *source
}
