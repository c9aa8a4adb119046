// Package transfer implements sessnode export and sessnode import: it copies sessions between a cluster and a file or a Redis
// server. It also runs sessnode check, which precedes an import from Redis.
package transfer
