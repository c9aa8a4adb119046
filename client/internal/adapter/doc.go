// Package adapter is the common part of the adapters to other session libraries: a [Target], which says where and how
// sessions are kept, and values under tokens that the other library chose.
//
// As those libraries expect, the first write of a token creates its session. Once that session is destroyed, further writes to the
// token fail. [Users] adds the logins, devices and logouts of package sessions.
//
// It does not deal with cookies or encoding.
package adapter
