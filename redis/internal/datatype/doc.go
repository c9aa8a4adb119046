// Package datatype has the Redis commands on one key, in one file for each type, and the working copy of a key that they run on.
//
// A command reads and changes a [Value], and writes a reply. It does no I/O, and may run again after a conflict with another writer. The
// package knows neither connections nor where keys are stored: package keyspace loads a Value, and commits its changes.
//
// To add a command, add a row to the table at the top of its type's file, and write the handler below it. The code tour in the manual has the
// other steps.
package datatype
