// Package stream offers the session events of an application as a Redis stream with consumer groups, and has the commands on it.
//
// The stream can only be read, and a server keeps nothing between two commands. Package consumer talks to the nodes.
package stream
