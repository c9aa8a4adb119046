package scsstore_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"time"

	"github.com/alexedwards/scs/v2"
	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/client/scsstore"
)

// After a change of password, only the browser that has made it stays logged in. A refused login keeps the guest's other values.
func Example_changeOfPassword() {
	sessions := scs.New()
	store, err := scsstore.Config{Store: clienttest.NewStore(), Manager: sessions, UserKey: "userID"}.Build()
	if err != nil {
		log.Fatal(err)
	}
	sessions.Store = store
	afterChange := func(r *http.Request, user string) error {
		if err := sessions.RenewToken(r.Context()); err != nil {
			return err
		}
		_, err := store.LogOut(r.Context(), scsstore.Logout{User: user, Keep: true, Block: time.Minute})
		return err
	}
	logIn := func(ctx context.Context, user string) error {
		if err := sessions.RenewToken(ctx); err != nil {
			return err
		}
		sessions.Put(ctx, "userID", user)
		_, _, err := sessions.Commit(ctx)
		if err != nil {
			sessions.Remove(ctx, "userID") // scs then stores the guest's values under the new token.
		}
		return err
	}

	site := sessions.LoadAndSave(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var err error
		switch user := sessions.GetString(r.Context(), "userID"); {
		case r.URL.Path == "/login":
			err = logIn(r.Context(), "ann")
		case r.URL.Path == "/buy":
			sessions.Put(r.Context(), "cart", "tea")
		case r.URL.Path == "/cart":
			fmt.Println("cart:", sessions.GetString(r.Context(), "cart"))
		case user == "":
			w.WriteHeader(http.StatusUnauthorized)
		case r.URL.Path == "/password":
			err = afterChange(r, user) // Store the new password first.
		}
		switch {
		case errors.Is(err, client.ErrUserBlocked):
			http.Error(w, "Wait a minute.", http.StatusForbidden)
		case err != nil:
			http.Error(w, "Please try again.", http.StatusInternalServerError)
		}
	}))
	cookies := map[string]*http.Cookie{}
	visit := func(browser, path string) int {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "https://shop.example"+path, nil)
		if cookies[browser] != nil {
			r.AddCookie(cookies[browser])
		}
		site.ServeHTTP(w, r)
		for _, c := range w.Result().Cookies() {
			cookies[browser] = c
		}
		return w.Code
	}
	fmt.Println("logins:", visit("laptop", "/login"), visit("thief", "/login"))
	cookies["copy"] = cookies["laptop"]
	fmt.Println("change:", visit("laptop", "/password"))
	fmt.Println("old cookie:", visit("copy", "/"))
	fmt.Println("laptop:", visit("laptop", "/"))
	fmt.Println("thief:", visit("thief", "/"), visit("thief", "/login"))
	fmt.Println("guest:", visit("guest", "/buy"), visit("guest", "/login"))
	visit("guest", "/cart")
	// Output:
	// logins: 200 200
	// change: 200
	// old cookie: 401
	// laptop: 200
	// thief: 401 403
	// guest: 200 403
	// cart: tea
}
