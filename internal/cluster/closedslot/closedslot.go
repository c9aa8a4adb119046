package closedslot

import (
	"context"
	"errors"
	"time"

	"github.com/sessnode/sessnode/replica"
)

// sharedKey is the context key of WithSharedTimeout.
type sharedKey struct{}

// WithSharedTimeout returns a context whose requests share one timeout for each closed slot, which begins when that slot closes.
func WithSharedTimeout(ctx context.Context) context.Context {
	return context.WithValue(ctx, sharedKey{}, true)
}

// IsOverdue reports whether a refusal ends a request of ctx, because the slot has been closed for the request's whole timeout.
func IsOverdue(ctx context.Context, refusal *replica.Result, timeout time.Duration) bool {
	return refusal.ClosedFor >= timeout && ctx.Value(sharedKey{}) != nil
}

// For returns for how long the slot of a failed request had been closed, or zero if the error has another cause.
func For(err error) time.Duration {
	type refusal interface {
		error
		ClosedFor() time.Duration
	}
	if r, ok := errors.AsType[refusal](err); ok {
		return r.ClosedFor()
	}
	return 0
}
