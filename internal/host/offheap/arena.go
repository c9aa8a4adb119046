package offheap

import (
	"encoding/binary"
	"math/bits"
	"runtime"
)

// Arena holds values of less than 2 GiB each. It is not safe for concurrent use.
//
// Values of about the same size lie in an array of equal cells. When one is freed, the last of its array takes its place.
type Arena struct {
	*arrays
	firstFree Ref // firstFree begins the free list, which is linked through place.cell.
	values    int
}

// arrays is the memory of an Arena. It is an object of its own, so that it can be released when the Arena is unreachable.
type arrays struct {
	cells  map[int]*array // by the size of a cell, which has a Ref and then its value
	places array          // by Ref, from 1
	spare  sparePages
}

// Ref names a value until it is freed. It is never zero.
type Ref uint32

// place says where a value is.
type place struct {
	sizeBytes uint32 // freed: there is no value
	cell      uint32
}

const (
	refBytes   = 4
	placeBytes = 8
	freed      = 1<<32 - 1
)

// New returns an empty arena.
func New() *Arena {
	a := &Arena{arrays: &arrays{cells: map[int]*array{}}}
	runtime.AddCleanup(a, (*arrays).release, a.arrays)
	return a
}

// Len returns the number of values.
func (a *Arena) Len() int { return a.values }

// Put stores a copy of a value.
func (a *Arena) Put(value []byte) Ref {
	ref := a.newRef()
	cells, cellBytes := a.cellsFor(len(value))
	at := cells.sizeBytes
	cells.resize(at+cellBytes, &a.spare)
	var header [refBytes]byte
	binary.LittleEndian.PutUint32(header[:], uint32(ref))
	cells.write(at, header[:])
	cells.write(at+refBytes, value)
	a.setPlace(ref, place{uint32(len(value)), uint32(at / cellBytes)})
	a.values++
	runtime.KeepAlive(a)
	return ref
}

// Size returns the length of a value.
func (a *Arena) Size(ref Ref) int { return int(a.placeOfValue(ref).sizeBytes) }

// Get returns a copy of a value.
func (a *Arena) Get(ref Ref) []byte { return a.Read(ref, make([]byte, a.Size(ref))) }

// Overwrite replaces the first bytes of a value, which must have that many.
func (a *Arena) Overwrite(ref Ref, start []byte) {
	p := a.placeOfValue(ref)
	if len(start) > int(p.sizeBytes) {
		panic("offheap: the value is shorter than what is to overwrite it")
	}
	cells, cellBytes := a.cellsFor(int(p.sizeBytes))
	cells.write(int(p.cell)*cellBytes+refBytes, start)
	runtime.KeepAlive(a)
}

// Read copies as much of a value as fits into space, and returns that part of space.
func (a *Arena) Read(ref Ref, space []byte) []byte {
	p := a.placeOfValue(ref)
	cells, cellBytes := a.cellsFor(int(p.sizeBytes))
	value := space[:min(int(p.sizeBytes), len(space))]
	cells.read(int(p.cell)*cellBytes+refBytes, value)
	runtime.KeepAlive(a)
	return value
}

// Free removes a value.
func (a *Arena) Free(ref Ref) {
	p := a.placeOfValue(ref)
	cells, cellBytes := a.cellsFor(int(p.sizeBytes))
	hole, last := int(p.cell)*cellBytes, cells.sizeBytes-cellBytes
	if hole != last {
		cells.move(hole, last, cellBytes)
		var header [refBytes]byte
		cells.read(hole, header[:])
		moved := Ref(binary.LittleEndian.Uint32(header[:]))
		a.setPlace(moved, place{a.place(moved).sizeBytes, p.cell})
	}
	cells.resize(last, &a.spare)
	a.setPlace(ref, place{freed, uint32(a.firstFree)})
	a.firstFree = ref
	a.values--
	runtime.KeepAlive(a)
}

func (a *Arena) newRef() Ref {
	if ref := a.firstFree; ref != 0 {
		a.firstFree = Ref(a.place(ref).cell)
		return ref
	}
	a.places.resize(a.places.sizeBytes+placeBytes, &a.spare)
	return Ref(a.places.sizeBytes / placeBytes)
}

// cellsFor returns the array for values of a size. Its cells are larger than needed by less than 8 bytes or 1/32.
func (a *Arena) cellsFor(valueBytes int) (cells *array, cellBytes int) {
	needed := refBytes + valueBytes
	step := 1 << max(3, bits.Len(uint(needed))-6)
	cellBytes = (needed + step - 1) &^ (step - 1)
	cells = a.cells[cellBytes]
	if cells == nil {
		cells = &array{}
		a.cells[cellBytes] = cells
	}
	return cells, cellBytes
}

func (a *Arena) placeOfValue(ref Ref) place {
	p := a.place(ref)
	if p.sizeBytes == freed {
		panic("offheap: the value was freed")
	}
	return p
}

// place relies on placeBytes dividing pageBytes: no place lies on two pages.
func (a *Arena) place(ref Ref) place {
	b := a.places.from(int(ref-1) * placeBytes)
	return place{binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:])}
}

func (a *Arena) setPlace(ref Ref, p place) {
	b := a.places.from(int(ref-1) * placeBytes)
	binary.LittleEndian.PutUint32(b, p.sizeBytes)
	binary.LittleEndian.PutUint32(b[4:], p.cell)
}

func (a *arrays) release() {
	for _, cells := range a.cells {
		cells.resize(0, &a.spare)
	}
	a.places.resize(0, &a.spare)
	for _, p := range a.spare {
		p.release()
	}
}
