package redis

import (
	"context"

	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/redis/internal/keyspace"
	"github.com/sessnode/sessnode/redis/internal/protocol"
	"github.com/sessnode/sessnode/redis/internal/rules"
)

const (
	errNoSite protocol.Error = "ERR a site rule keeps users apart, so the command must say whose user this is: add the caller's key with " +
		"CURRENT (KEEP in SESSION.LOGOUT), or the site's key prefix with SITE; nothing was changed"
	errNoSiteRule protocol.Error = "ERR SITE needs a rule that keeps users apart: add -redis-rules 'site=PREFIX' to all nodes, and to " +
		"each proxy that does not take its rules from the cluster, then restart the nodes and after them all proxies; nothing was changed"
	errUnknownSite protocol.Error = "ERR the text after SITE is no prefix that a site rule matches: write it as it stands in the site's keys, " +
		"up to where the rule ends; nothing was changed"
)

// userAndCurrent returns the user whom a command's first argument names, and the session after the option keyOption, if it has that.
func (o sessionOptions) userAndCurrent(ctx context.Context, r *request, keyOption string) (u sessions.User, current keyspace.Current, err error) {
	site, err := o.site(r, keyOption)
	if err != nil {
		return u, current, err
	}
	r.conn.server.advisor.NoteUserCommand(r.App)
	u = r.conn.server.keys.User(r.App, site, string(r.Args[0]))
	if err = u.Validate(); err == nil && o.has(keyOption) {
		current, err = r.conn.server.keys.FindCurrent(ctx, r.name(o[keyOption]))
	}
	return u, current, err
}

// site returns the site that the options name, through the key after keyOption or the prefix after SITE.
func (o sessionOptions) site(r *request, keyOption string) (rules.Site, error) {
	keys, hasSites := r.conn.server.keys, r.conn.server.conf.Rules.set.HasSites()
	switch {
	case o.has(keyOption) && o.has("site"):
		return rules.Site{}, protocol.ErrSyntax
	case o.has(keyOption):
		return keys.SiteOf(r.name(o[keyOption])), nil
	case o.has("site") && !hasSites:
		return rules.Site{}, errNoSiteRule
	case !hasSites:
		return rules.Site{}, nil
	case !o.has("site"):
		return rules.Site{}, errNoSite
	}
	site := keys.SiteOf(r.name(o["site"]))
	if site.Prefix != string(o["site"]) {
		return rules.Site{}, errUnknownSite
	}
	return site, nil
}
