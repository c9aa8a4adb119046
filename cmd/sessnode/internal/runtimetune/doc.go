// Package runtimetune adjusts GOMAXPROCS and GOGC to the load of a node or proxy.
package runtimetune
