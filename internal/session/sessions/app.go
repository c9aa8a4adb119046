package sessions

import (
	"cmp"
	"fmt"
	"log/slog"
)

// appNamer is implemented by all of our stores.
type appNamer interface{ App() string }

// AppOf returns the application that a store was opened for, or "" if it names none.
func AppOf(store Store) string {
	if n, ok := store.(appNamer); ok {
		return n.App()
	}
	return ""
}

// WarnIfAppIsHidden warns if no application is configured and the store cannot be asked for one, which is what a wrapper of a client
// looks like. It is no error, because released programs keep their sessions that way. A nil log means the default.
func WarnIfAppIsHidden(store Store, configured string, log *slog.Logger) {
	if _, ok := store.(appNamer); ok || configured != "" {
		return
	}
	cmp.Or(log, slog.Default()).Warn("the session store has no method App, so its sessions belong to the application 'default': "+
		"embed *client.Client in a wrapper, or set App beside Store in the configuration", "store", fmt.Sprintf("%T", store))
}
