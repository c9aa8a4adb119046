// Package redistls makes the TLS connection to a Redis server that is checked or imported. It owns the TLS parameters of a rediss:// URL,
// which have the names and meanings that redis-py and go-redis give them, and it says which parameter would mend a failure.
package redistls
