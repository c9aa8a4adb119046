// Package proxy is the side of `sessnode proxy` that faces the cluster. [Cluster] is a store for package redis that exists before any
// node does: it dials until one answers, and from then on checks that the cluster serves.
//
// It keeps no sessions, and leaves routing, retries and failovers to package client.
package proxy
