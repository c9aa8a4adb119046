// Package proxywarn keeps the warnings and the rules that proxies report to a node, for its status.
//
// A command that a proxy rejects never reaches a node, so the proxy reports it with the admin command "warn". Any client may send that
// command, so the text is limited in size, reduced to printable ASCII and marked as a report.
package proxywarn
