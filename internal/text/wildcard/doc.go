// Package wildcard matches the glob patterns of Redis. The Redis API uses them for keys and channels, and consumer groups to select events.
package wildcard
