// Package store persists the sessions of a node on disk.
//
// A store is an append-only log in numbered files. A file is deleted when compaction has rewritten all of its live data. The log is
// written continuously; it is read at startup, and later only for sessions that are not in memory, for compaction and for the archive.
// [OpenDir] returns the backend for a directory.
//
// A file begins with a JSON line that names its node. Batches follow, each with an encrypted list of the changed slots and an encrypted
// body per slot. Both contain protocol messages, so the format is as stable as the protocol. A batch is atomic.
//
// A crash can tear only the last batch. Any other damage is reported, see [ErrDamaged] and [Store.Damage], and a damaged file is never
// deleted. [Check] and [Repair] work on a store that does not open.
//
// An export is a single file with the sessions of a whole cluster, for import into another: see [ExportWriter].
package store

// Files are named by job: format_* encode and encrypt; write*, read* and recover* use the log; index.go tracks where each slot's data
// is; compact* reclaim space; damage* detect corruption and repair* recover from it; dir* implement the directory backend.
