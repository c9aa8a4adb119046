// Package shell runs the command lines that a user has given to `sessnode chaos app`.
//
// Each line runs in a process group of its own, which the package kills when the line has ended. A server also has a session of its own,
// and on Linux all groups of that session end with it. The package cannot follow a daemon or a container, which leaves the session.
package shell
