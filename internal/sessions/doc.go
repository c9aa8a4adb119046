// Package sessions works on the sessions of many slots: it pages through the slots, finds a user's sessions, and logs a user out. The Go
// client, the Redis API, the node and the command all use it.
//
// It runs on top of any store and keeps no state of its own. It does not read the application's attributes.
package sessions
