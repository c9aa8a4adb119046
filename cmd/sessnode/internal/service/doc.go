// Package service has what serve and proxy share: the admin listener, the Redis listener, the flags for them and for the log, and
// the signals that they ignore.
package service
