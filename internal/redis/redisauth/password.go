package redisauth

import (
	"errors"
	"regexp"
)

// ErrNoKey means that a password is not even a damaged key.
var ErrNoKey = errors.New("the password is not a key")

var keyPrefix = regexp.MustCompile(`(?i)sessnode-(cluster|client|app)-`)

// HasKey reports whether a password contains the beginning of a key. A key selects an application, so one that is cut short or left in
// quotes must be refused. If it were ignored, its client would use the sessions of another application.
func HasKey(password string) bool { return keyPrefix.MatchString(password) }
