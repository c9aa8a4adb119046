// Package meter reads how much CPU time, memory and loopback traffic processes use, for both benchmark harnesses. It keeps no state.
// A reading is zero for a process that has ended, and on systems other than Linux.
package meter
