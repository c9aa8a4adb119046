// Package parallel works on the keys of one command several at a time. Its goroutines have ended when a call returns.
package parallel
