// Package unixsock opens Unix sockets for listening. It sets their permissions, and replaces the socket of a killed process, but no other
// file.
package unixsock
