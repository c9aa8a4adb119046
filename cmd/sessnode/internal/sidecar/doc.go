// Package sidecar implements sessnode proxy: it serves the Redis protocol next to an application. The module's cmd/sessnode/internal/proxy keeps the
// connection to the cluster.
package sidecar
