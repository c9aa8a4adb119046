// Package keyqueue lines up the goroutines of one process that compete for a key. If they retried instead, they would waste requests, and an
// unlucky one might never win.
package keyqueue
