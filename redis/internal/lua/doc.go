// Package lua runs Redis scripts: Lua 5.1 with the libraries and conversion rules of Redis 7. It knows no Redis command; a
// script reaches data only through [Call.Command], which answers in RESP.
//
// The parser, compiler and virtual machine are those of gopher-lua. That interpreter has no memory limit and no read-only
// tables, and its library functions cannot be interrupted. So [Compile] turns every operation that allocates or writes to a
// table into a call of this package (rewrite.go, operators.go), and the libraries are this package's own. Both report their
// work to the meter (limits.go).
//
// Nothing that outlives a run can be written by a script. There are no coroutines, and no functions that load code, change
// environments, control the garbage collector or do I/O.
package lua
