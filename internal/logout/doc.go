// Package logout decides when the ending of many sessions is complete. A listing of sessions is no snapshot, and a session can get a new
// id between the listing and its end, so one pass over a list proves nothing.
//
// The package neither lists nor ends sessions. The client library, the Redis API and the command each do that in their own way.
package logout
