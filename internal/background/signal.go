package background

import (
	"context"
	"iter"
)

// Signal wakes the receiver of a buffered channel without blocking. If the channel is full, the receiver is already due to wake.
func Signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Received yields what arrives on a channel until ctx is done. The channel must not be closed.
func Received[T any](ctx context.Context, c <-chan T) iter.Seq[T] {
	return func(yield func(T) bool) {
		for more := true; more; {
			select {
			case v := <-c:
				more = yield(v)
			case <-ctx.Done():
				return
			}
		}
	}
}
