package store

import "time"

// Archived is a Backend whose files are also copied to storage that all nodes share; see package archive.
type Archived interface {
	Backend
	Archive() ArchiveHealth
}

// ArchiveHealth says how far the archive lags behind a store.
type ArchiveHealth struct {
	Behind    time.Duration // age of the oldest change that is not archived; 0: none
	BytesLeft uint64        // still to be sent or, when the node stops, to be read back
	Problem   error         // error of the last upload; nil if it succeeded

	// These fields describe the archived logs that no member writes.
	Merging     int    // are being merged into the cluster
	Unusable    int    // are left alone, and need an operator
	WhyUnusable string // one line for each of the first few
}
