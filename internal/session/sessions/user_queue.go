package sessions

import (
	"context"
	"sync"

	"github.com/sessnode/sessnode/replica"
)

// Queue lines up the logins of one process that wait for a user's record, so that only the first of them sends requests. Otherwise hundreds
// of waiters would slow down the very login that they wait for. The zero value is ready for use, and a nil Queue makes nobody wait.
type Queue struct {
	mu    sync.Mutex // mu guards lines, and the length of each.
	lines map[replica.Key]*line
}

// line exists while a login is in it, so the callers' own limits bound the lines.
type line struct {
	front  chan struct{} // front has an element while a login is at the front.
	length int
}

// enter waits until the caller is at the front of a record's line. The caller must call leave, also after an error.
func (q *Queue) enter(ctx context.Context, record replica.Key) (leave func(), err error) {
	if q == nil {
		return func() {}, nil
	}
	l := q.resize(record, 1)
	select {
	case l.front <- struct{}{}:
		return func() {
			<-l.front
			q.resize(record, -1)
		}, nil
	case <-ctx.Done():
		return func() { q.resize(record, -1) }, busyError(ctx)
	}
}

func (q *Queue) resize(record replica.Key, by int) *line {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.lines == nil {
		q.lines = map[replica.Key]*line{}
	}
	l := q.lines[record]
	if l == nil {
		l = &line{front: make(chan struct{}, 1)}
		q.lines[record] = l
	}
	l.length += by
	if l.length == 0 {
		delete(q.lines, record)
	}
	return l
}
