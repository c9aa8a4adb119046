// Package goshop is the benchmarks' shop in Go. It serves the same pages with each of several session libraries, in a process of its own.
// Package pages starts it and sends it visitors.
package goshop
