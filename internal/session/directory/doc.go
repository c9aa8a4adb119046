// Package directory answers an operator's questions about sessions: which ones a user has, how many there are, and what to call one on
// a screen. It holds both sides of the admin command "sessions". It changes no session, and returns no contents.
package directory
