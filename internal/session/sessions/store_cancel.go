package sessions

import "context"

// IgnoreCancel returns a context that has the values and the deadline of ctx, but is not cancelled with it. A web server cancels a
// request's context when the visitor disconnects, and that must not stop a change or a logout, nor the load before it.
func IgnoreCancel(ctx context.Context) (_ context.Context, release func()) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithDeadline(context.WithoutCancel(ctx), deadline)
	}
	return context.WithoutCancel(ctx), func() {}
}
