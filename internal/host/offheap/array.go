package offheap

import "unsafe"

// array is a sequence of bytes on pages. It grows and shrinks at its end, without being copied.
type array struct {
	pages     []page
	sizeBytes int
}

// resize sets the size. Bytes that are added have any value.
func (a *array) resize(sizeBytes int, spare *sparePages) {
	a.sizeBytes = sizeBytes
	needed := (sizeBytes + pageBytes - 1) / pageBytes
	for len(a.pages) < needed {
		a.pages = append(a.pages, spare.get())
	}
	for _, p := range a.pages[needed:] {
		spare.put(p)
	}
	clear(a.pages[needed:])
	a.pages = a.pages[:needed]
}

// from returns the bytes from an offset to the end of its page.
// Slicing the pointer would check it for nil by reading the first byte of the page, which is a cache miss.
func (a *array) from(offset int) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(a.pages[offset/pageBytes].bytes)), pageBytes)[offset%pageBytes:]
}

func (a *array) read(offset int, into []byte) {
	for done := 0; done < len(into); {
		done += copy(into[done:], a.from(offset+done))
	}
}

func (a *array) write(offset int, b []byte) {
	for done := 0; done < len(b); {
		done += copy(a.from(offset+done), b[done:])
	}
}

// move copies bytes between ranges that do not overlap.
func (a *array) move(to, from, sizeBytes int) {
	for done := 0; done < sizeBytes; {
		b := a.from(from + done)
		done += copy(a.from(to+done), b[:min(len(b), sizeBytes-done)])
	}
}
