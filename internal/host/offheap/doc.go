// Package offheap keeps byte strings where the garbage collector neither visits them nor reserves headroom for them.
//
// Values are copied in and out, so no caller holds a pointer into this memory, and values can move: an [Arena] has no
// holes, whatever is freed. The memory of an arena that is unreachable is released after the next collection.
//
// On systems other than Linux, and in a process with a memory limit (GOMEMLIMIT), the pages come from Go's heap. The
// collector then counts them, but still visits pages and not values.
package offheap
