package gorillastore_test

import (
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"time"

	"github.com/gorilla/sessions"
	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/client/gorillastore"
)

// After a change of password, only the browser that has made it stays logged in.
func Example_changeOfPassword() {
	store, err := gorillastore.Config{Store: clienttest.NewStore(), UserKey: "userID"}.Build()
	if err != nil {
		log.Fatal(err)
	}
	afterChange := func(w http.ResponseWriter, r *http.Request, session *sessions.Session, user string) error {
		session.ID = "" // Save then chooses a new id.
		if err := session.Save(r, w); err != nil {
			return err
		}
		_, err := store.LogOut(r.Context(), gorillastore.Logout{User: user, Keep: session, Block: time.Minute})
		return err
	}

	site := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		session, err := store.Get(r, "login")
		user, _ := session.Values["userID"].(string)
		switch {
		case err != nil:
		case r.URL.Path == "/login":
			session.Values["userID"] = "ann"
			err = session.Save(r, w)
		case user == "":
			w.WriteHeader(http.StatusUnauthorized)
		case r.URL.Path == "/password":
			err = afterChange(w, r, session, user) // Store the new password first.
		}
		switch {
		case errors.Is(err, client.ErrUserBlocked):
			http.Error(w, "Wait a minute.", http.StatusForbidden)
		case err != nil:
			http.Error(w, "Please try again.", http.StatusInternalServerError)
		}
	})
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
	// Output:
	// logins: 200 200
	// change: 200
	// old cookie: 401
	// laptop: 200
	// thief: 401 403
}
