package store

import "errors"

// Errors of stores and backends.
var (
	// ErrClosed: the store was closed.
	ErrClosed = errors.New("store is closed")
	// ErrInUse: another process has the files open.
	ErrInUse = errors.New("store is in use by another process")
	// ErrOtherNode: the store belongs to another node, or to another cluster, or none of the keys opens it.
	ErrOtherNode = errors.New("the store belongs to another node")
	// ErrDamaged: a file is modified, truncated, unreadable, missing or foreign. The error names it.
	ErrDamaged = errors.New("the store is damaged")
	// ErrLaterFormat: a later release wrote the files.
	ErrLaterFormat = errors.New("the store has a later format")

	errLost = errors.New("the session was not found on disk")
)
