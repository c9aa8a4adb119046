// Package entry decides which cluster a node enters.
//
// A node follows its own join list and its saved state first. If those lead to no running cluster, it accepts a cluster that lists or
// remembers it, and it bootstraps none while such a cluster calls.
//
// Say that A and B miss their member C, and keep calling at its address. The node there may be C without its state, whose list leads
// nowhere, so that only their call can bring it back. It may also be N of another cluster with the same key, whose own list is about to lead
// there. Nothing in the call tells the two apart. So the called node turns A and B away until its own list has had its time, which is one
// search, or [DNSWait] if the list has DNS names.
//
// A [Gate] holds what one node has learnt on its way into a cluster. [Gate.ShouldMerge] covers two running clusters that have one list.
//
// The package is pure. Package node makes the calls, reports the answers, and carries out the decisions. It also checks everything other
// than cluster ids, such as names and settings.
package entry
