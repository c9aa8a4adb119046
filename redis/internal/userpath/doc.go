// Package userpath reads sessions as Redis libraries store them: in JSON, PHP's formats, MessagePack or pickle. [Find] returns the user, or
// another text, and [Session] splits a value into its entries and joins them again. Both use the one scanner that each format has here.
//
// It treats a value as data only, and validates no more than it must to find where entries end. Any input is safe, and takes time in
// proportion to its size. It does no I/O and knows no keys or rules.
package userpath
