package offheap

import "syscall"

// mapRegion returns anonymous memory, or nil if the kernel refuses.
func mapRegion(sizeBytes int) []byte {
	b, err := syscall.Mmap(-1, 0, sizeBytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	if err != nil {
		return nil
	}
	// A transparent huge page would fill discarded pages again. This fails on a kernel that has none.
	_ = syscall.Madvise(b, syscall.MADV_NOHUGEPAGE)
	return b
}

// discard returns the memory of a part of a region to the kernel. The addresses stay valid.
func discard(b []byte) {
	_ = syscall.Madvise(b, syscall.MADV_DONTNEED) // fails for locked memory, which then stays
}
