package client

import (
	"context"
	"errors"

	"github.com/sessnode/sessnode/internal/session/sessions"
	"github.com/sessnode/sessnode/internal/sleep"
)

// outlastVisitor returns a context that ends with ctx, unless the request itself was cancelled, as it is when the visitor disconnects. So
// a handler can pass the request's context, and its own deadlines and cancellations still work. s is nil outside a request.
func (s *Session) outlastVisitor(ctx context.Context) (_ context.Context, release func()) {
	if s == nil || s.isCancelledByHandler(ctx) {
		return ctx, func() {}
	}
	timed, stopTimer := sessions.IgnoreCancel(ctx)
	lasting, cancel := context.WithCancel(timed)
	stopWatching := context.AfterFunc(ctx, func() {
		if s.isCancelledByHandler(ctx) {
			cancel()
		}
	})
	return lasting, func() {
		stopWatching()
		cancel()
		stopTimer()
	}
}

// outlastVisitorBriefly is outlastVisitor for a wait that has no other limit. It ends ManagerConfig.Timeout after the disconnect.
func (s *Session) outlastVisitorBriefly(ctx context.Context) (_ context.Context, release func()) {
	lasting, releaseLasting := s.outlastVisitor(ctx)
	brief, cancel := context.WithCancel(lasting)
	stopWatching := context.AfterFunc(ctx, func() {
		sleep.For(brief, s.manager.timeout)
		cancel()
	})
	return brief, func() {
		stopWatching()
		cancel()
		releaseLasting()
	}
}

// isCancelledByHandler reports whether ctx is cancelled although the request is not.
func (s *Session) isCancelledByHandler(ctx context.Context) bool {
	return errors.Is(ctx.Err(), context.Canceled) && !errors.Is(s.requestErr(), context.Canceled)
}
