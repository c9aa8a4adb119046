package goshop

import (
	"errors"
	"net/http"
	"time"

	"github.com/alexedwards/scs/v2"
	"github.com/gorilla/sessions"

	"github.com/sessnode/sessnode/client"
)

// native is sessnode's own middleware.
type native struct{ manager *client.Manager }

func newNative(store client.Store) library { return native{client.NewManager(store, client.Cookie{})} }

func (l native) wrap(next http.Handler) http.Handler { return l.manager.Wrap(next) }

func (native) read(r *http.Request) (string, int, error) {
	s := client.FromContext(r.Context())
	user, userErr := client.Get[string](s, "user")
	items, itemsErr := client.Get[int](s, "items")
	return user, items, errors.Join(userErr, itemsErr)
}

func (native) write(_ http.ResponseWriter, r *http.Request, values map[string]any) (err error) {
	for name, value := range values {
		err = errors.Join(err, client.Set(client.FromContext(r.Context()), name, value))
	}
	return err
}

func (native) renew(r *http.Request, user string) error {
	return client.FromContext(r.Context()).LogIn(client.Login{User: user})
}

func (native) logOut(_ http.ResponseWriter, r *http.Request) error {
	return client.FromContext(r.Context()).Destroy()
}

// scsLibrary is alexedwards/scs. With an idle timeout, it writes the session in every request.
type scsLibrary struct{ manager *scs.SessionManager }

func newSCS(store scs.Store, idle time.Duration) library {
	manager := scs.New()
	manager.Store = store
	manager.IdleTimeout = idle
	return scsLibrary{manager}
}

func (l scsLibrary) wrap(next http.Handler) http.Handler { return l.manager.LoadAndSave(next) }

func (l scsLibrary) read(r *http.Request) (string, int, error) {
	return l.manager.GetString(r.Context(), "user"), l.manager.GetInt(r.Context(), "items"), nil
}

func (l scsLibrary) write(_ http.ResponseWriter, r *http.Request, values map[string]any) error {
	for name, value := range values {
		l.manager.Put(r.Context(), name, value)
	}
	return nil
}

func (l scsLibrary) renew(r *http.Request, _ string) error { return l.manager.RenewToken(r.Context()) }

func (l scsLibrary) logOut(_ http.ResponseWriter, r *http.Request) error {
	return l.manager.Destroy(r.Context())
}

// gorilla is gorilla/sessions, whose stores return a session even with an error.
type gorilla struct{ store sessions.Store }

const gorillaCookie = "sid"

func (gorilla) wrap(next http.Handler) http.Handler { return next }

func (l gorilla) read(r *http.Request) (string, int, error) {
	s, err := l.store.Get(r, gorillaCookie)
	user, _ := s.Values["user"].(string)
	items, _ := s.Values["items"].(int)
	return user, items, err
}

func (l gorilla) write(w http.ResponseWriter, r *http.Request, values map[string]any) error {
	s, err := l.store.Get(r, gorillaCookie)
	for name, value := range values {
		s.Values[name] = value
	}
	return errors.Join(err, s.Save(r, w))
}

func (l gorilla) renew(r *http.Request, _ string) error {
	s, err := l.store.Get(r, gorillaCookie)
	s.ID = ""
	return err
}

func (l gorilla) logOut(w http.ResponseWriter, r *http.Request) error {
	s, err := l.store.Get(r, gorillaCookie)
	clear(s.Values)
	s.Options.MaxAge = -1
	return errors.Join(err, s.Save(r, w))
}
