// Package keyspace keeps Redis keys in sessions. It finds the session of a key, gives commands a working copy, and commits their changes on
// the condition that nothing else has changed the key. It owns what makes a key a login session: logouts, stale writes and users.
//
// It knows no connection and no command. A [Caller] has the application and what its client has read, and there are two ways in:
//
//   - [Space.Do] runs a [Step] on one key. [Space.DoDirectly] is its shortcut for reads.
//   - [Space.Atomically] runs a [Transaction] on several.
//
// The names of the files say where a rule is:
//
//	key*.go          from a key to its session: ids, generations, partial and large loads, the cache of recent keys
//	step.go          a step, and the batches in which steps on one key share a commit
//	write*.go        load or guess, apply, commit and retry; holds, locks and RENAME
//	atomic*.go       scripts and transactions on several keys
//	stalewrite*.go   which writes after a logout are dropped, with one policy for each kind of rule
//	login*.go        giving a key a user, under the user's limit and block
//	lifetime.go      ending a session at its maximum age
//	logout*.go       logouts by operators, and during a network partition
//	export.go        reading a key for a copy in another store
package keyspace
