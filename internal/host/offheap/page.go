package offheap

import (
	"math"
	"runtime/debug"
	"sync"
)

const (
	pageBytes = 64 << 10 // a multiple of the kernel's pages on all architectures
	// regionPages are mapped at once, because the kernel limits the mappings of a process. They take no memory until they are used.
	regionPages = 256
	// sparePagesMax is how many free pages an arena keeps. Each that it releases costs a system call, and page faults at the next use.
	sparePagesMax = 64
)

// Bytes returns the memory outside Go's heap that the arenas of this process take.
func Bytes() uint64 {
	mapped.mu.Lock()
	defer mapped.mu.Unlock()
	return uint64(mapped.pages-len(mapped.free)) * pageBytes
}

// page is the unit in which arenas get and release memory.
type page struct {
	bytes    *[pageBytes]byte
	isMapped bool // otherwise it is on Go's heap
}

func newPage() page {
	// Go's memory limit does not count what is mapped here, and the process would exceed it. A negative argument only reads it.
	if debug.SetMemoryLimit(-1) == math.MaxInt64 {
		if b := mapped.get(); b != nil {
			return page{b, true}
		}
	}
	return page{bytes: new([pageBytes]byte)}
}

func (p page) release() {
	if p.isMapped {
		discard(p.bytes[:])
		mapped.put(p.bytes)
	}
}

// sparePages are free pages that still take memory.
type sparePages []page

func (s *sparePages) get() page {
	last := len(*s) - 1
	if last < 0 {
		return newPage()
	}
	p := (*s)[last]
	(*s)[last], *s = page{}, (*s)[:last]
	return p
}

func (s *sparePages) put(p page) {
	if len(*s) == sparePagesMax {
		p.release()
		return
	}
	*s = append(*s, p)
}

// mapped is shared by all arenas, as Go's heap is.
var mapped addressSpace

// addressSpace has the pages that were mapped. None is ever unmapped, but those that are free take no memory.
type addressSpace struct {
	mu    sync.Mutex // guards the rest
	pages int
	free  []*[pageBytes]byte
}

// get returns a free page, or nil if none can be mapped.
func (s *addressSpace) get() *[pageBytes]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.free) == 0 {
		for region := mapRegion(regionPages * pageBytes); len(region) > 0; region = region[pageBytes:] {
			s.free = append(s.free, (*[pageBytes]byte)(region))
			s.pages++
		}
	}
	last := len(s.free) - 1
	if last < 0 {
		return nil
	}
	b := s.free[last]
	s.free = s.free[:last]
	return b
}

func (s *addressSpace) put(b *[pageBytes]byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.free = append(s.free, b)
}
