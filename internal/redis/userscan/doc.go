// Package userscan has the options and the result of reading the users out of all Redis keys of an application.
//
// The cluster finds a user's sessions in an index, which a write fills by the user rule of that moment. A session that is older than
// the present rule is missing there, or is listed under another name. Only its value shows whose it is.
package userscan
