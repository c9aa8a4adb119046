package directory

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/replica"
)

// UserSessions is what [OfUser] has found.
type UserSessions struct {
	Sessions []Entry                        // Sessions begins with the newest.
	Devices  map[replica.Key]replica.Device // Devices has the handle and label of each of Sessions.
	Total    int                            // Total exceeds len(Sessions) if the user has more than were asked for.
	Partial  bool                           // Partial means that a member is unreachable, and may hold other sessions.
}

// OfUser describes up to most sessions of a user in the given applications. It takes one request per node and application, and one per
// session, however many sessions others have. It extends no session.
func OfUser(ctx context.Context, store sessions.Store, apps []string, user string, most int) (UserSessions, error) {
	var keys []replica.Key
	partial := false
	for _, app := range apps {
		listed, err := sessions.OfUser(ctx, store, app, user)
		if err != nil {
			return UserSessions{}, err
		}
		for _, id := range slices.DeleteFunc(listed.IDs, model.HasFormerPrefix) {
			keys = append(keys, replica.Key{App: app, ID: id})
		}
		partial = partial || listed.Partial
	}
	loaded := make([]*replica.Session, min(len(keys), most))
	err := sessions.Each(len(loaded), func(i int) (err error) {
		loaded[i], err = sessions.Peek(ctx, store, keys[i])
		return err
	})
	if err != nil {
		return UserSessions{}, fmt.Errorf("load sessions: %w", err)
	}
	found := UserSessions{Total: len(keys), Partial: partial, Devices: map[replica.Key]replica.Device{}}
	for _, s := range loaded {
		if s == nil { // it has ended meanwhile
			found.Total--
		} else {
			found.Sessions = append(found.Sessions, EntryOf(s))
			found.Devices[s.Key] = model.DeviceOf(s)
		}
	}
	slices.SortFunc(found.Sessions, newestFirst)
	return found, nil
}

// DeviceRef names a user's device among those of all applications. It is ASCII, and does not open the session.
func DeviceRef(app, handle string) string {
	return url.QueryEscape(app) + "/" + url.QueryEscape(handle)
}

// ParseDeviceRef is the inverse of [DeviceRef].
func ParseDeviceRef(ref string) (app, handle string, err error) {
	app, handle, _ = strings.Cut(ref, "/")
	app, appErr := url.QueryUnescape(app)
	handle, handleErr := url.QueryUnescape(handle)
	if appErr != nil || handleErr != nil || handle == "" {
		return "", "", fmt.Errorf("%w: %q names no device: take it from a lookup", replica.ErrBadRequest, ref)
	}
	return app, handle, nil
}
