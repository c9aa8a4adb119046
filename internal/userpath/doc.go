// Package userpath finds the user in a session as a Redis library stores it: JSON, or one of PHP's formats.
//
// It reads a value once, up to the user, and validates no more than it must to get there. Any input is safe. It does no I/O and knows no
// keys or rules.
package userpath
