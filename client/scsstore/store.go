package scsstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/client/internal/adapter"
	"github.com/sessnode/sessnode/replica"
)

// Config configures a [Store]. Only Store is required.
type Config struct {
	Store      client.Store
	App        string             // App is the namespace of the sessions. The default is the store's, or client.AppDefault.
	Durability replica.Durability // Durability selects the copies that a write waits for. The default is all.
}

// Build returns a store. The error names an invalid field.
func (c Config) Build() (*Store, error) {
	target, err := adapter.Target{Store: c.Store, App: c.App, Durability: c.Durability}.Checked()
	if err != nil {
		return nil, fmt.Errorf("scsstore: %w", err)
	}
	return &Store{target}, nil
}

// New returns a store with the defaults of [Config]. It panics for a nil store.
func New(store client.Store) *Store {
	s, err := Config{Store: store}.Build()
	if err != nil {
		panic(err.Error())
	}
	return s
}

// Store is an scs.Store, scs.CtxStore and scs.IterableStore. It is safe for concurrent use. Methods without a context
// use the time limit of the client.Store. FindCtx, CommitCtx and DeleteCtx go on if the context of a net/http request is
// cancelled, so that a visitor who disconnects loses no change and no logout. They still observe its deadline.
type Store struct{ target adapter.Target }

// errNoToken is not expected from scs, which gives every session a token before it commits.
var errNoToken = errors.New("scsstore: commit without a token")

// hashedEmptyToken is the empty token with scs.SessionManager.HashTokenInStore: its SHA-256 in base64url.
const hashedEmptyToken = "47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU"

// lifetimeMin stands for an expiry in the past. Zero would mean the cluster's default.
const lifetimeMin = time.Millisecond

// FindCtx returns the last committed value of a token. An expired, deleted or unknown token is not found, without an
// error. Errors: client.ErrPartial if a network partition has cut off its replicas; otherwise those of the store.
func (s *Store) FindCtx(ctx context.Context, token string) ([]byte, bool, error) {
	if token == "" {
		return nil, false, nil
	}
	b, found, err := s.target.Find(ctx, token)
	if err != nil {
		return nil, false, fmt.Errorf("scsstore: find: %w", err)
	}
	return b, found, nil
}

// CommitCtx stores a copy of b under a token until expiry. Errors: replica.ErrDestroyed if the token was deleted;
// replica.ErrTooLarge if b or the time until expiry exceeds the cluster's limits; otherwise those of the store.
func (s *Store) CommitCtx(ctx context.Context, token string, b []byte, expiry time.Time) error {
	if token == "" {
		return errNoToken
	}
	if err := s.target.Write(ctx, token, b, max(time.Until(expiry), lifetimeMin)); err != nil {
		return fmt.Errorf("scsstore: commit: %w", err)
	}
	return nil
}

// DeleteCtx deletes a token permanently. An unknown token is not an error.
//
// scs passes the empty token if it found no session. While a member is unreachable, that fails with client.ErrPartial, because the
// member may hold the visitor's session.
func (s *Store) DeleteCtx(ctx context.Context, token string) (err error) {
	if token == "" || token == hashedEmptyToken {
		err = s.target.CheckReach(ctx)
	} else {
		err = s.target.Delete(ctx, token)
	}
	if err != nil {
		return fmt.Errorf("scsstore: delete: %w", err)
	}
	return nil
}

// AllCtx returns the values of all live tokens. It loads one session after the other. Errors: client.ErrPartial while a member is
// unreachable; errors.ErrUnsupported for a client.Store that cannot list; otherwise those of the store.
func (s *Store) AllCtx(ctx context.Context) (map[string][]byte, error) {
	all, err := s.target.All(ctx)
	if err != nil {
		return nil, fmt.Errorf("scsstore: all: %w", err)
	}
	return all, nil
}

// All is [Store.AllCtx] without a context.
func (s *Store) All() (map[string][]byte, error) { return s.AllCtx(context.Background()) }

// Find is [Store.FindCtx] without a context.
func (s *Store) Find(token string) ([]byte, bool, error) {
	return s.FindCtx(context.Background(), token)
}

// Commit is [Store.CommitCtx] without a context.
func (s *Store) Commit(token string, b []byte, expiry time.Time) error {
	return s.CommitCtx(context.Background(), token, b, expiry)
}

// Delete is [Store.DeleteCtx] without a context.
func (s *Store) Delete(token string) error { return s.DeleteCtx(context.Background(), token) }
