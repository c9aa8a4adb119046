package proxywarn

import (
	"fmt"

	"github.com/sessnode/sessnode/internal/redis/rulereport"
	"github.com/sessnode/sessnode/internal/warning"
)

// manySessions is the number of new sessions among which one is expected to have a user. An anonymous session looks like one whose user
// is elsewhere, so a few prove nothing.
const manySessions = 100

// userWarnings names the sessions whose users are needed and have never been found. The node decides this, because an application's
// logins and its commands on users may go through different proxies.
func userWarnings(apps []rulereport.Application) (all []warning.Warning) {
	for _, app := range apps {
		var ofApp []warning.Warning
		for _, l := range app.Libraries {
			ofApp = append(ofApp, searchWarnings(app, "of "+l.Name, l.Users)...)
		}
		ofApp = append(ofApp, searchWarnings(app, "outside the libraries of -redis-sessions", app.OtherUsers)...)
		all = append(all, ofApp[:min(len(ofApp), perAppMax)]...)
	}
	return all[:min(len(all), totalMax)]
}

// searchWarnings returns at most one warning. Its text has no current count, so that 'sessnode members' can join those of several nodes.
func searchWarnings(app rulereport.Application, which string, search rulereport.UserSearch) []warning.Warning {
	areNeeded := search.NeededBy != "" || app.UserCommand
	if search.Found || search.Sessions < manySessions || !areNeeded {
		return nil
	}
	need := "a SESSION command"
	if search.NeededBy != "" {
		need = "the rule " + search.NeededBy
	}
	cause := "no rule says where the user is"
	if search.Path != "" {
		cause = fmt.Sprintf("they have no readable string or number at %q", search.Path)
	}
	return []warning.Warning{warning.UsersNotFound.With(manySessions, which, app.Name, need, cause)}
}
