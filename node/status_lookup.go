package node

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/sessnode/sessnode/internal/session/directory"
)

// lookupShownMax bounds the sessions that a lookup describes. Further ones are only counted.
const lookupShownMax = 100

// userLookup is the answer of ConsoleLookup. Times are relative, because the browser's clock may be off.
type userLookup struct {
	Sessions []foundSession `json:"sessions"` // Sessions is ordered newest first.
	Total    int            `json:"total"`
	Searched []string       `json:"searched"`          // Searched lists the applications.
	Warning  string         `json:"warning,omitempty"` // Warning says why the user may have other sessions.
}

type foundSession struct {
	App           string  `json:"app"`
	Session       string  `json:"session"` // Session is the result of directory.Name.
	Device        string  `json:"device"`  // Device is the result of directory.DeviceRef.
	Label         string  `json:"label,omitempty"`
	AgeSeconds    float64 `json:"age_seconds"`
	UnusedSeconds float64 `json:"unused_seconds"`
	LeftSeconds   float64 `json:"left_seconds"` // LeftSeconds is an upper bound.
}

// ConsoleLookup returns a user's sessions in all applications, as JSON for the web console. It has neither contents nor full IDs, and
// the lookup does not count as an access. Its cost does not depend on the sessions of other users.
func (n *Node) ConsoleLookup(ctx context.Context, user string) (json.RawMessage, error) {
	n.surveyMembers()
	status := n.Status()
	cluster := overviewOf(n.memberReports(&status))
	var apps []string
	for _, a := range cluster.Applications {
		apps = append(apps, a.App)
	}
	found, err := directory.OfUser(ctx, n, apps, user, lookupShownMax)
	if err != nil {
		return nil, err
	}
	answer := userLookup{Sessions: []foundSession{}, Total: found.Total, Searched: apps}
	switch {
	case found.Partial:
		answer.Warning = "a member is unreachable, and may hold other sessions"
	case cluster.OtherSessions > 0:
		answer.Warning = fmt.Sprintf("only the %d largest applications were searched: 'sessnode sessions' searches all", appsListedMax)
	case cluster.CountedSlots < cluster.Slots:
		answer.Warning = "not all members have named their applications, so a small one may not have been searched"
	}
	now := timeOf(n.cfg.Clock().Wall)
	for _, e := range found.Sessions {
		device := found.Devices[e.Key()]
		answer.Sessions = append(answer.Sessions, foundSession{
			App: string(e.App), Session: e.Name, AgeSeconds: max(now.Sub(e.Created), 0).Seconds(),
			Device: directory.DeviceRef(string(e.App), device.Handle), Label: device.Label,
			UnusedSeconds: max(now.Sub(e.Used), 0).Seconds(), LeftSeconds: max(e.Ends.Sub(now), 0).Seconds(),
		})
	}
	return marshal(answer), nil
}
