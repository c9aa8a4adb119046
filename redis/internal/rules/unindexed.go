package rules

import (
	"bytes"
	"time"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/internal/warning"
	"github.com/sessnode/sessnode/redis/internal/datatype"
)

const (
	unindexedTopic = "unindexed "
	// unindexedWarningsMax bounds the applications that have that warning at the same time.
	unindexedWarningsMax = 8
)

// NoteUnindexed warns if the user rule finds another user in a key than the index has, because an earlier rule has found none or the wrong one.
func (a *Advisor) NoteUnindexed(app, key string, v *datatype.Value) {
	if !v.Existed || v.Written {
		return
	}
	user := a.rules.UserRuleOf(key).LoadedUser(v)
	isIndexed := len(user) == 0 || bytes.Equal(user, model.Principal(v.Stored)) || OwnerBefore(v).IsNamed
	if isIndexed {
		return
	}
	if topic := unindexedTopic + app; a.advice.hasRoom(topic, unindexedTopic, unindexedWarningsMax, time.Now()) {
		a.Advise(topic, func() warning.Warning { return warning.SessionsNotIndexed.With(app) })
	}
}
