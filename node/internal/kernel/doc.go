// Package kernel identifies the running kernel, so that nodes in different containers can tell that they share a machine.
package kernel
