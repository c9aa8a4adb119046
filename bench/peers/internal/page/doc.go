// Package page generates the tables and the chart of the manual's performance page. It owns the files in which `make figures` keeps its
// results, and the rule that all of them come from one commit and one machine. It measures nothing.
package page
