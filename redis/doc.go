// Package redis serves the Redis protocol (RESP2 and RESP3) on top of a session [Store], such as a node in the same process, so that
// session libraries in any language can use sessnode.
//
// A key is a session. A string is one attribute of that session; a hash, set, sorted set or list has one attribute per field as long as they
// fit. Commands are linearizable per key and reply as Redis 7 does. [Rules] select the keys that are protected from stale writes after a
// logout. The package does no replication; the Store does.
//
// This package has the listener, the connections, the table of commands, and the commands that concern a connection, the server or several
// keys. The rest is in its internal packages:
//
//	protocol      reading commands and writing replies
//	datatype      the commands on one key, and the working copy that they change
//	keyspace      loading and committing keys, transactions, logins, logouts and stale writes
//	rules         which keys are sessions and locks, and where they have their user
//	subscription  pub/sub and keyspace notifications
//	stream        the stream of session events
//	importer      the import from a running Redis
//	lua           scripts
//
// The code tour in docs/internals/code-tour.md follows a SET and a login through them, and shows how to add a command.
package redis
