// Package sessions works on the sessions of many slots: it pages through the slots, lists a user's devices, admits logins and logs a user
// out. The Go client, the Redis API, the node and the command all use it.
//
// It runs on top of any store and keeps no state in memory. It does not read the application's attributes.
package sessions
