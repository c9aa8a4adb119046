// Package redis serves the Redis protocol (RESP2 and RESP3) on top of a session [Store], such as a node in the same process, so that
// session libraries in any language can use sessnode.
//
// A key is a session. A string is one attribute of that session; a hash, set, sorted set or list has one attribute per field as long as they
// fit. Commands are linearizable per key and reply as Redis 7 does. [Rules] select the keys that are protected from stale writes after a
// logout. The package does no replication; the Store does.
package redis

// This package has the listener, the connections, the table of commands, and the commands that concern a connection, the server or several
// keys. The names of its files say where each is:
//
//	server*.go               the listener, the store, readiness, and logouts by operators
//	conn*.go                 a connection: the order of its commands, its memory and its subscriptions
//	request*.go              running one command, and visiting its keys
//	commands*.go             the table of commands, and one file for each group of them
//	commands_session*.go     users and devices: SESSION.LOGIN and its relatives
//	commands_events.go       the commands on the stream of session events
//	script*.go               the cache of scripts, and SCRIPT KILL
//	workspace.go             running a script or transaction on working copies
//	stats*.go                the counts for INFO and the metrics
//	rules.go                 the public face of package rules
//	import.go, check.go      the public face of package importer
//	export.go                the public face of package exporter
//
// The rest is in its internal packages:
//
//	protocol      reading commands and writing replies
//	datatype      the commands on one key, and the working copy that they change
//	keyspace      loading and committing keys, transactions, logins, logouts and stale writes
//	rules         which keys are sessions and locks, and where they have their user
//	userpath      finding the user in a library's format, and splitting that into entries
//	merge         merging the parallel writes to a library's session
//	subscription  pub/sub and keyspace notifications
//	stream        the stream of session events
//	importer      importing from a running Redis, and checking it first
//	exporter      copying the keys back to Redis
//	redisconn     the connection to a real Redis
//	lua           scripts
//	parallel      working on several keys of one command at a time
//
// The code tour in docs/internals/code-tour.md follows a SET and a login through them, and shows how to add a command.
