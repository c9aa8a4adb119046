// Package linkhealth measures the links between the members of a cluster, and finds out why one does not work.
//
// A [Meter] sums up the statistics of the successive connections to one member. A [Path] diagnoses an address from the [Check]
// messages that are exchanged with it. Both count time in ticks, which the caller makes once a second, so a pause of the caller's
// own process ages nothing.
//
// The package does no I/O and reads no clock. Its results are only reported: no failover depends on them.
package linkhealth
