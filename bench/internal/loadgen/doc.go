// Package loadgen generates the load of both benchmark harnesses: it decides when requests are sent, and counts their errors. It owns
// the goroutines that send them, which have ended when a loop returns. What a request does and how it is verified is up to the harness.
package loadgen
