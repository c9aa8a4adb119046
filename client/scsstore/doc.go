// Package scsstore keeps the sessions of github.com/alexedwards/scs/v2 in a sessnode cluster.
//
//	c, err := client.Dial(ctx, client.Config{Nodes: []string{"127.0.0.1:7946"}, App: "shop"})
//	sessions := scs.New()
//	sessions.Store = scsstore.New(c)
//	http.ListenAndServe(addr, sessions.LoadAndSave(mux))
//
// The first write of a token creates its session. A token that was deleted by Destroy or RenewToken cannot be written again, so a
// request that was running during a logout cannot restore the session. Its Commit fails with replica.ErrDestroyed, which is passed to
// SessionManager.ErrorFunc. The session id is a hash of the token; the token itself is stored with the value, for All.
//
// scs stores a session as one value: if two parallel requests change it, the last write wins, as with every scs store. Package client
// merges by attribute instead.
//
// SessionManager.Lifetime may be as long as the cluster allows, by default 90 days. Beyond that commits fail with
// replica.ErrTooLarge.
//
// SessionManager.Iterate loads every session of the application. Give scs its own application: sessions that it did not
// create have no token and are omitted. A cancellation stops it, so a handler that must finish passes context.WithoutCancel(r.Context()).
//
// # Users
//
// With [Config.UserKey], the store lists a user's devices, logs them out and limits their number. A commit that sets or changes that value
// is a login, and one that removes it is a logout. The error of a refused login, client.ErrUserLimit or client.ErrUserBlocked, is passed
// to SessionManager.ErrorFunc, after which scs still sends what the handler writes. RenewToken has deleted the guest's session by then. To keep
// its values and answer with a page of your own, call SessionManager.Commit in the handler, and remove the user again after an error.
//
// RenewToken deletes the old token long before scs stores the new one. So it counts as a login too: the device gets a new handle, and a block
// refuses it, unless that logout has spared the session. Log out with Destroy or RenewToken, because a slow request can write back a user
// that was only removed.
//
// The caller closes the client.
package scsstore
