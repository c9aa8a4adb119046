// Package shell runs the command lines that a user has given to `sessnode chaos app`.
//
// Each line runs in a process group of its own, which the package kills when the line has ended. It cannot follow a process that leaves
// the group, as a daemon or a container does.
package shell
