// Package nodelog reads a node's log in the text format, for the tools that judge a cluster from outside.
package nodelog
