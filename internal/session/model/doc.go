// Package model defines what a session is: its key, its attributes and their timestamps, and how two versions merge. It knows nothing of
// replication, of encodings or of how a node keeps sessions in memory.
//
// Package replica re-exports most of these types as aliases, which makes their methods public for good. Add new helpers as functions.
package model
