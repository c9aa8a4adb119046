package frameworks_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/alexedwards/scs/v2"
	gorilla "github.com/gorilla/sessions"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/client/gorillastore"
	"github.com/sessnode/sessnode/client/scsstore"
)

// This file gives scs and gorilla one interface, so that the same tests run with both.

// page is what a handler does with its session library.
type page interface {
	user() any
	set(key string, value any)
	remove(key string)
	renew()
	devices(user string) ([]client.Device, error)
	endDevice(user, handle string) (bool, error)
	logOut(user string, keep bool, block time.Duration) (int, error)
}

// appServer answers a request with a handler, and returns the errors of its session library.
type appServer func(w http.ResponseWriter, r *http.Request, handler func(page)) error

// library starts an application server. It knows users unless limit is nil.
type library func(t *testing.T, store client.Store, limit *client.UserLimit) appServer

// withEachLibrary runs a test in virtual time.
func withEachLibrary(t *testing.T, test func(t *testing.T, start library)) {
	defaults := *scs.New() // This starts a goroutine that never ends, so it must be outside the bubble.
	idle := defaults
	idle.IdleTimeout, idle.HashTokenInStore = time.Hour, true // With an idle timeout, scs writes in every request.
	for name, start := range map[string]library{"scs": scsWith(defaults), "scs idle": scsWith(idle), "gorilla": startGorilla} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, start) }) })
	}
}

// tab is a browser.
type tab struct{ cookie *http.Cookie }

func (b *tab) visit(server appServer, handler func(page)) error {
	r, w := httptest.NewRequest(http.MethodGet, "/", nil), httptest.NewRecorder()
	if b.cookie != nil {
		r.AddCookie(b.cookie)
	}
	err := server(w, r, handler)
	for _, c := range w.Result().Cookies() {
		b.cookie = c
	}
	return err
}

func scsWith(settings scs.SessionManager) library {
	return func(t *testing.T, store client.Store, limit *client.UserLimit) appServer {
		manager := settings
		conf := scsstore.Config{Store: store}
		if limit != nil {
			conf.Manager, conf.UserKey, conf.LabelKey, conf.UserLimit = &manager, "user", "label", *limit
		}
		adapter, err := conf.Build()
		if err != nil {
			t.Fatal(err)
		}
		manager.Store = adapter
		return func(w http.ResponseWriter, r *http.Request, handler func(page)) error {
			p := &scsPage{manager: manager, store: adapter}
			p.manager.ErrorFunc = func(_ http.ResponseWriter, _ *http.Request, err error) { p.err = errors.Join(p.err, err) }
			p.manager.LoadAndSave(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				p.r = r
				handler(p)
			})).ServeHTTP(w, r)
			return p.err
		}
	}
}

type scsPage struct {
	manager scs.SessionManager
	store   *scsstore.Store
	r       *http.Request
	err     error
}

func (p *scsPage) user() any                 { return p.manager.Get(p.r.Context(), "user") }
func (p *scsPage) set(key string, value any) { p.manager.Put(p.r.Context(), key, value) }
func (p *scsPage) remove(key string)         { p.manager.Remove(p.r.Context(), key) }
func (p *scsPage) renew()                    { p.err = p.manager.RenewToken(p.r.Context()) }

func (p *scsPage) devices(user string) ([]client.Device, error) {
	return p.store.Devices(p.r.Context(), user)
}

func (p *scsPage) endDevice(user, handle string) (bool, error) {
	return p.store.EndDevice(p.r.Context(), user, handle)
}

func (p *scsPage) logOut(user string, keep bool, block time.Duration) (int, error) {
	return p.store.LogOut(p.r.Context(), scsstore.Logout{User: user, Keep: keep, Block: block})
}

func startGorilla(t *testing.T, store client.Store, limit *client.UserLimit) appServer {
	conf := gorillastore.Config{Store: store}
	if limit != nil {
		conf.UserKey, conf.LabelKey, conf.UserLimit = "user", "label", *limit
	}
	adapter, err := conf.Build()
	if err != nil {
		t.Fatal(err)
	}
	return func(w http.ResponseWriter, r *http.Request, handler func(page)) error {
		session, err := adapter.Get(r, "session")
		if err != nil {
			return err
		}
		p := &gorillaPage{store: adapter, session: session}
		handler(p)
		if !p.isChanged {
			return nil
		}
		return session.Save(r, w)
	}
}

type gorillaPage struct {
	store     *gorillastore.Store
	session   *gorilla.Session
	isChanged bool
}

func (p *gorillaPage) user() any                 { return p.session.Values["user"] }
func (p *gorillaPage) set(key string, value any) { p.session.Values[key], p.isChanged = value, true }
func (p *gorillaPage) renew()                    { p.session.ID, p.isChanged = "", true }

func (p *gorillaPage) remove(key string) {
	delete(p.session.Values, key)
	p.isChanged = true
}

func (p *gorillaPage) devices(user string) ([]client.Device, error) {
	return p.store.Devices(context.Background(), user, p.session)
}

func (p *gorillaPage) endDevice(user, handle string) (bool, error) {
	return p.store.EndDevice(context.Background(), user, handle)
}

func (p *gorillaPage) logOut(user string, keep bool, block time.Duration) (int, error) {
	l := gorillastore.Logout{User: user, Block: block}
	if keep {
		l.Keep = p.session
	}
	return p.store.LogOut(context.Background(), l)
}
