// Package redisconn is the client with which sessnode talks to a real Redis, to check it, import from it or export to it. It owns the URLs,
// the login and the pipelining. Whether a server is fit for a job is for its callers to decide.
package redisconn
