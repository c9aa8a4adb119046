// Package redact keeps credentials out of everything that people and log collectors get to see.
//
// Any session id or Redis key may open a session, so [Key] and [Start] shorten all of them, whichever library has made them. [Tokens] is
// for names and messages that may have an id somewhere in them. [Secrets] is for messages that may repeat a setting.
package redact
