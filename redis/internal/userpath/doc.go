// Package userpath finds the user, or another text, in a session as a Redis library stores it: JSON, PHP's formats, MessagePack or pickle.
//
// It reads a value once, treats it as data only, and validates no more than it must to get to the user. Any input is safe. It does no I/O
// and knows no keys or rules.
package userpath
