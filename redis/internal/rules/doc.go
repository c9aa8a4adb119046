// Package rules decides, from a key's name, whether it is a session or a lock, and where its value has the user. It parses -redis-rules, and
// turns the rows of package libraries into rules. It also warns of keys that look like sessions and match no rule.
//
// It does no I/O besides logging. Package keyspace applies the rules to reads and writes. A new session library needs no change here, but a row
// in internal/redis/libraries.
package rules
