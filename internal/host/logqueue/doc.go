// Package logqueue keeps a blocked or failing log from stopping a server. Lines wait in a bounded queue, and those that do not fit or
// cannot be written are dropped and counted. The package does not format or write lines itself.
package logqueue
