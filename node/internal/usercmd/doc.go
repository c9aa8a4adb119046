// Package usercmd is the command through which clients in other languages log users in and out. It translates between JSON and
// [sessions.User], which owns the rules. It keeps no state, so each step of a login can go to a different node.
package usercmd
