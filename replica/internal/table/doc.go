// Package table keeps the sessions of one slot in memory. It alone knows the form in which each of them lies, and it owns the indexes
// over them, the expiry heap, and the count of their bytes. It does not decide what a commit does, when a session ends, or when to save.
//
// Go objects are the fastest form to work on, but a million of them slow the garbage collector down. So a session moves between forms:
//
//   - An unpacked session consists of Go objects. Only this form can have pending commits (record.go).
//   - A packed session is one block without pointers. It stays on the heap while it is pinned or waits to be saved (packed.go).
//   - An off-heap session is that block in an arena, with no Go object at all (offheap.go).
//   - A compact tombstone is an ended session in 39 bytes (tombstone.go).
//
// Callers know only whether they have opened a [Record] for editing. They use [Table.Peek] and [Table.PeekHead] to read, [Table.Edit] and
// [Table.Put] to change, and [Table.Delete] to remove. [Table.Release] ends a step, [Table.Compact] shrinks unused sessions, and
// [Table.PopDue] returns those that may have ended. The other operations list sessions (scan.go), note what is on disk (disk.go), or
// record an access without opening the session (access.go).
//
// The package is pure, and nothing in it is safe for concurrent use. Every point in time is a reading of the node's monotonic clock,
// unless it is called wall, which means milliseconds since 1970.
package table
