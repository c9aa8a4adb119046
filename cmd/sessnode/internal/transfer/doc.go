// Package transfer implements sessnode export and sessnode import: it copies sessions from a cluster to a file, and from a file or a Redis
// server into a cluster. It also runs sessnode check, which precedes an import from Redis.
package transfer
