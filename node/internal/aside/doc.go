// Package aside decides when a member that is slow, lossy, flapping or crashing again and again is set aside.
//
// Failover replaces a member that is silent. An ill member is never silent for long, but its leases lapse, so that it neither serves nor is
// replaced. Say that the replies between A and B are late: neither can tell which of them is at fault. If C also finds A late, and finds B on
// time, then A is. So each node is a [Witness], and gossips the one member that it blames. [Choose] sets aside a member that two witnesses
// blame, unless the others need it. All members then count it as draining, and it keeps a [Silence] until they have taken its slots over, as
// after a crash. From then on it answers and votes as usual, so the witnesses see when it is well again.
//
// The package is pure. Package node supplies the time and the observations, gossips the results, and carries them out.
package aside
