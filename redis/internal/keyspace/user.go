package keyspace

import (
	"context"
	"fmt"
	"time"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/rules"
	"github.com/sessnode/sessnode/replica"
)

// User returns a user of one site, or of the whole application if the site is zero.
func (s *Space) User(app string, site rules.Site, name string) sessions.User {
	owns := func(ctx context.Context, session replica.Key) (bool, error) { return s.isOnSite(ctx, session, site) }
	return sessions.User{Store: s.store, App: app, Name: name, Site: site.Name(), Owns: owns, End: s.EndSession, Queue: &s.logins}
}

// SiteOf returns the site to which the user of a key belongs.
func (s *Space) SiteOf(n Name) rules.Site { return s.rules.SiteOf(n.Database, n.Key) }

// isOnSite reports whether a listed session of some user belongs to a site. It also shows the session to the advisor, which otherwise
// would not learn of logins through other servers.
func (s *Space) isOnSite(ctx context.Context, session replica.Key, site rules.Site) (_ bool, err error) {
	var stored *replica.Session
	if s.rules.HasSites() && model.ParseID(session.ID).Hashed {
		if stored, err = sessions.Peek(ctx, s.store, session); err != nil {
			return false, err
		}
	}
	database, key, isNamed := model.KeyOf(session.ID, stored)
	if isNamed && !replica.WellFormedID(session.ID) && !model.HasFormerPrefix(session.ID) {
		s.advisor.NoteLogin(session.App, database, key)
	}
	if isNamed && s.advisor.AwaitsNamedUser(session.App, key) {
		s.showToAdvisor(ctx, session, Name{session.App, database, key})
	}
	return !s.rules.HasSites() || isNamed && s.rules.SiteOf(database, key) == site, nil
}

// showToAdvisor lets the advisor see whether a listed session has got its user from the application, or from an earlier rule.
func (s *Space) showToAdvisor(ctx context.Context, session replica.Key, n Name) {
	stored, _ := sessions.Peek(ctx, s.store, session) // After a failure, the next session or command serves as well.
	if stored != nil {
		s.noteStoredUser(n, s.ValueOf(&Found{Name: n, Part: datatype.Part{Session: stored}}, time.Now()))
	}
}

// Current is the session from which a command on a user was sent, as KEEP and CURRENT name it.
type Current struct {
	ID string
	// Doubt says why sessnode cannot tell whose the session is, and what to do. It is empty if the session has a user, or is anonymous.
	Doubt string
}

// FindCurrent finds a key that must exist.
func (s *Space) FindCurrent(ctx context.Context, n Name) (Current, error) {
	rule := s.rules.UserRuleOf(n.Key)
	f, err := s.findLive(ctx, n, holdsOnly)
	if err == nil && rule != nil && f.Owner().User == "" { // Only the value shows whether the session is anonymous.
		f, err = s.findLive(ctx, n, nil)
	}
	if err != nil {
		return Current{}, err
	}
	current := Current{ID: f.Name.Session(f.Generation).ID}
	switch {
	case f.Owner().User != "":
	case rule == nil:
		current.Doubt = "no rule says where this key has its user: name your library in -redis-sessions, add -redis-rules " +
			"'user:PATH=PATTERN' with a pattern that matches your session ids, or send SESSION.LOGIN at each login"
	case !rule.IsAnonymous(s.ValueOf(&f, time.Now())):
		current.Doubt = fmt.Sprintf("no string or number was found at %[1]s in its value: save the session first; if the user is elsewhere or "+
			"is an object, add a rule such as -redis-rules 'user:%[1]s.id=PATTERN'; if the value is compressed or encrypted, send SESSION.LOGIN "+
			"at each login", rule.Path)
	}
	return current, nil
}
