// Package redis serves the Redis protocol (RESP2 and RESP3) on top of a session [Store], such as a node in the same process, so that
// session libraries in any language can use sessnode.
//
// A key is a session. A string is one attribute of that session; a hash, set or sorted set has one attribute per field as long as they
// fit. Commands are linearizable per key and reply as Redis 7 does. [Rules] select the keys that are protected from stale writes after a
// logout.
//
// The package does no replication; the Store does. Lists and streams are not implemented.
//
// # Files
//
//	server*.go, conn*.go, request.go   listener, connections, pipelining, and one command in flight
//	resp_*.go                          RESP reader, reply encoder and error replies
//	commands.go, subcommands.go        the command table and dispatch
//	commands_*.go                      one file per command group: its table entries and their handlers
//	descriptions.go, unsupported.go    metadata for COMMAND; advice for Redis commands that are missing
//	args*.go                           integers, times, floats and glob patterns, parsed as Redis does
//	value*.go                          the working copy of a key, which handlers read and change without I/O
//	key_*.go                           from a key to its session: ids, generations, logouts during a network partition
//	write*.go                          the single-key path: load or guess, apply, commit conditionally, retry
//	atomic*.go, scriptcache.go         multi-key scripts and transactions; compiled scripts
//	rules*.go, stalewrite.go, lock.go  key rules, and what they turn on: principals, logout protection and lock waiting
//	pubsub_*.go                        messages and keyspace notifications: from PUBLISH and the nodes' feeds to the subscribers
//	import*.go                         import from a running Redis ([Server.TakeOver])
//	stats*.go                          counters for INFO, WAIT, metrics and warnings
//
// # Adding a command
//
//  1. Add an entry to the table at the top of its group's commands_*.go file, and write the handler below it. A single-key command needs
//     only an onKey function; hashGet is a short example. The command type in commands.go explains the fields.
//  2. Add its flags and key positions to descriptions.go, and remove it from unsupported.go if it is listed there.
//  3. Add a generator for its arguments to differential_command_test.go or differential_collection_test.go. TestDifferential then
//     compares its replies with those of a real Redis.
//  4. List it in docs/reference/redis-commands.md.
//
// Tests fail if one of the steps 2 to 4 is missing.
package redis
