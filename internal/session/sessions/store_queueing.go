package sessions

import "context"

// queueingKey is the context key of WithQueueing.
type queueingKey struct{}

// WithQueueing returns a context for a caller that limits its own requests, and slows down when they take longer. A client lets them wait
// for a slow node even if its queue for that node is long.
func WithQueueing(ctx context.Context) context.Context {
	return context.WithValue(ctx, queueingKey{}, true)
}

// IsQueueing reports whether a context comes from WithQueueing.
func IsQueueing(ctx context.Context) bool { return ctx.Value(queueingKey{}) != nil }
