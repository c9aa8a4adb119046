package store

import (
	"errors"
	"os"
	"runtime"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

// syncData syncs a file without a long-running system call. The Go scheduler lets such a call hold a P for up to ten milliseconds, and a
// node has only one or two, so requests would wait for the disk. Instead the kernel syncs on its own thread and signals completion on a
// descriptor that the runtime's poller watches (io_submit(2), IOCB_CMD_FDSYNC).
func syncData(f *os.File) error {
	q := syncs.Get().(*syncQueue)
	if q == nil {
		return f.Sync()
	}
	defer syncs.Put(q)
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	var synced error
	if err := raw.Control(func(fd uintptr) { synced = q.sync(fd) }); err != nil {
		return err
	}
	if errors.Is(synced, errNoQueue) {
		return f.Sync()
	}
	return synced
}

// errNoQueue means that the kernel does not support asynchronous sync for this file.
var errNoQueue = errors.New("no asynchronous sync")

// syncs has queues that are not in use; nil where the kernel has none.
var syncs = sync.Pool{New: func() any {
	q, err := newSyncQueue()
	if err != nil {
		return (*syncQueue)(nil)
	}
	runtime.AddCleanup(q, closeSyncQueue, q.resources)
	return q
}}

// syncQueue syncs one file at a time.
type syncQueue struct{ resources }

type resources struct {
	context uintptr  // context is the result of io_setup.
	done    *os.File // an eventfd
}

// iocb is struct iocb of linux/aio_abi.h.
type iocb struct {
	_         uint64    // data
	_         [2]uint32 // key and flags
	opcode    uint16
	_         int16
	fd        uint32
	_         [4]uint64 // buffer, size, offset, reserved
	flags     uint32
	doneEvent uint32
}

// ioEvent is struct io_event.
type ioEvent struct {
	data, request uint64
	result, _     int64
}

const (
	iocbFdsync    = 3
	iocbFlagEvent = 1
)

func newSyncQueue() (*syncQueue, error) {
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	q := &syncQueue{resources{done: os.NewFile(uintptr(fd), "eventfd")}}
	if _, _, errno := unix.Syscall(unix.SYS_IO_SETUP, 1, uintptr(unsafe.Pointer(&q.context)), 0); errno != 0 {
		return nil, errors.Join(errno, q.done.Close())
	}
	return q, nil
}

func closeSyncQueue(r resources) {
	_, _, _ = unix.Syscall(unix.SYS_IO_DESTROY, r.context, 0, 0)
	_ = r.done.Close()
}

func (q *syncQueue) sync(fd uintptr) error {
	raw, err := q.done.SyscallConn()
	if err != nil {
		return errNoQueue
	}
	request := &iocb{opcode: iocbFdsync, fd: uint32(fd), flags: iocbFlagEvent}
	if err := raw.Control(func(event uintptr) { request.doneEvent = uint32(event) }); err != nil {
		return errNoQueue
	}
	list := [1]*iocb{request}
	if _, _, errno := unix.Syscall(unix.SYS_IO_SUBMIT, q.context, 1, uintptr(unsafe.Pointer(&list))); errno != 0 {
		return errNoQueue
	}
	var count [8]byte
	if _, err := q.done.Read(count[:]); err != nil { // waits in the poller
		return err
	}
	var event ioEvent
	for {
		n, _, errno := unix.Syscall6(unix.SYS_IO_GETEVENTS, q.context, 1, 1, uintptr(unsafe.Pointer(&event)), 0, 0)
		switch {
		case errno == unix.EINTR:
		case errno != 0:
			return errno
		case n == 1 && event.result < 0:
			return unix.Errno(-event.result)
		default:
			return nil
		}
	}
}
