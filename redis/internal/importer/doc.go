// Package importer reads keys from a running Redis, and merges them into the cluster. It also ends the imported sessions that have since ended
// in Redis, and examines a Redis for `sessnode check`.
//
// It writes sessions directly, with timestamps in the past, and so passes none of the rules on logins and stale writes.
package importer
