package redis

import (
	"errors"

	"github.com/sessnode/sessnode/internal/redis/redisauth"
	"github.com/sessnode/sessnode/internal/warning"
)

// These are the errors of Redis. Some clients know them by their text.
const (
	wrongPassword    = "WRONGPASS invalid username-password pair or user is disabled."
	needlessPassword = "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?"
)

// authenticateAs is authenticate for a client that names a user.
func (c *conn) authenticateAs(user, password string) (refusal string) {
	if user == "" {
		return wrongPassword
	}
	return c.authenticate(user, password)
}

// authenticate checks a password, and returns the error for the client if it is wrong. user is empty if the client has named none.
func (c *conn) authenticate(user, password string) (refusal string) {
	conf := &c.server.conf
	if conf.Authenticate == nil {
		return c.ignorePassword(user)
	}
	app, err := conf.Authenticate(user, password)
	switch {
	case err == nil:
		return c.switchApp(app)
	case conf.Open && errors.Is(err, redisauth.ErrNoKey):
		return c.ignorePassword(user)
	case conf.Open: // On other listeners, strangers could raise this warning.
		c.server.warnOfRefusedAuth("the client's key or user name is wrong: see the log for the reason")
	}
	c.server.logWrongPassword(c, err)
	return wrongPassword
}

// ignorePassword answers as a Redis without a password does, which accepts any password, but only together with the user "default".
func (c *conn) ignorePassword(user string) (refusal string) {
	s := c.server
	if user == "default" {
		if !s.hasIgnoredPassword.Swap(true) {
			s.conf.Log.Info("redis: ignored a password, because this listener needs none", "client", c.host, "app", s.conf.App)
		}
		return c.switchApp(s.conf.App)
	}
	s.warnOfRefusedAuth("this listener needs no password, so remove the password and the user name from the client's settings")
	if user == "" {
		return needlessPassword
	}
	return wrongPassword
}

// switchApp is authorize for a connection that may already be in use.
func (c *conn) switchApp(app string) (refusal string) {
	if app != c.client.app && len(c.client.channels) > 0 {
		return "ERR the connection has subscriptions of another application: unsubscribe first"
	}
	c.authorize(app)
	return ""
}

// warnOfRefusedAuth tells the operator, because Django takes any error for a missing session, and deletes the visitor's cookie.
func (s *Server) warnOfRefusedAuth(remedy string) {
	s.advisor.Advise(remedy, func() warning.Warning { return warning.CommandRefused.With("AUTH", remedy) })
}
