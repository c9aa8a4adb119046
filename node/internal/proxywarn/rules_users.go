package proxywarn

import (
	"github.com/sessnode/sessnode/internal/redis/rulereport"
	"github.com/sessnode/sessnode/internal/warning"
)

// userWarnings names the sessions of applications that ask for their users, although no user has ever been found. A rule that needs users
// is no reason to warn, because an anonymous session looks like one whose user is elsewhere. The node decides this, because an
// application's logins and its commands on users may go through different proxies.
func userWarnings(apps []rulereport.Application) (all []warning.Warning) {
	for _, app := range apps {
		if app.UserCommand {
			ofApp := userWarningsOf(app)
			all = append(all, ofApp[:min(len(ofApp), perAppMax)]...)
		}
	}
	return all[:min(len(all), totalMax)]
}

func userWarningsOf(app rulereport.Application) (all []warning.Warning) {
	for _, which := range app.Unruled() {
		all = append(all, warning.NoUserRule.With(app.Name, which))
	}
	if len(all) > 0 || app.HasUsers() {
		return all
	}
	for _, g := range app.Userless() {
		// The text has no current count, so that 'sessnode members' can join those of several nodes.
		all = append(all, warning.UsersNotFound.With(rulereport.ManySessions, g.Which, app.Name, g.Cause))
	}
	return all
}
