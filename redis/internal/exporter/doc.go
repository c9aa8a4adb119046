// Package exporter copies an application's keys to a real Redis.
//
// An export selects keys by database and pattern. It succeeds only if Redis then has no selected key but those that live in the cluster.
// Redis usually still has the sessions from before the move to sessnode, and some of them have been logged out since. The cluster forgets
// logouts, so nothing tells such a session from another program's key. Therefore an export refuses a Redis that has any selected key,
// unless the operator has asked it to delete them all.
//
// The application must be stopped, because a copy cannot follow its logouts. To notice one that runs, an export reads the cluster again
// at its end. For that it keeps two hashes and a deadline for each key, and only a batch of the values.
package exporter
