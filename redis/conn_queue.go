package redis

import (
	"cmp"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"
)

// Some libraries send the commands of all their requests over one connection. A command may wait for another node, so running them one at a
// time would limit the whole application to one command per round trip.

// Limits on what one connection has in flight. At a limit, no further command is read until replies have been sent.
const (
	inFlightMax      = 256
	unfinishedMax    = 32       // unfinishedMax bounds the running commands, whose replies have an unknown size.
	inFlightBytesMax = 16 << 20 // inFlightBytesMax bounds the commands, and the replies that wait for earlier ones.
	batchBytes       = 64 << 10 // batchBytes is the size up to which replies share one write.
)

// queue holds one connection's commands in flight. Commands on different keys run concurrently, those on the same key run in order, and
// replies are sent in the order of the commands.
type queue struct {
	to           io.Writer
	server       *Server
	countedBytes atomic.Int64 // countedBytes is the connection's part of the server's replyMemory. It changes under mu.

	mu      sync.Mutex // mu guards the fields below.
	changed sync.Cond  // changed is signalled when a command leaves the queue. Only the goroutine that has conn.client waits for it.
	list    []*request // list has the commands in order of arrival. The first has not been answered.
	last    map[string]*request
	bytes   int // bytes is the memory that the commands in list keep.
	running int // running counts the commands in list that are not done.
	sending bool
	err     error // err is the first write error. Nothing is written after it.

	replyBytes int       // replyBytes is the memory of the unsent replies, and what commands keep to build theirs.
	sent       sync.Cond // sent is broadcast when sending ends.
}

func newQueue(to io.Writer, s *Server) *queue {
	q := &queue{to: to, server: s, last: map[string]*request{}}
	q.changed.L, q.sent.L = &q.mu, &q.mu
	return q
}

// add queues a command, once there is room. If run is true, no command on the same key is in flight and the caller must run it. Otherwise
// finish returns it later.
func (q *queue) add(r *request, key string) (run bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	r.busyKey = key
	q.push(r)
	q.running++
	before := q.last[key]
	q.last[key] = r
	if before != nil {
		before.next = r
	}
	return before == nil
}

// answer queues the reply to a finished command. send sends it once all earlier commands have finished.
func (q *queue) answer(r *request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.countReply(r)
	q.push(r)
	r.done = true
	q.bytes += r.resultBytes()
}

// countReply counts a finished reply, or frees it if it will not be sent. Called with mu held.
func (q *queue) countReply(r *request) {
	if q.err != nil {
		r.Reply.Buf = nil
	}
	q.count(r.resultBytes())
}

// count changes replyBytes. A connection that has failed no longer counts, because it is about to free everything. Called with mu held.
func (q *queue) count(sizeBytes int) {
	q.replyBytes += sizeBytes
	counted := int64(max(q.replyBytes-uncountedReplyBytes, 0))
	if q.err != nil {
		counted = 0
	}
	if counted != q.countedBytes.Load() {
		q.server.replies.sizeBytes.Add(counted - q.countedBytes.Swap(counted))
	}
}

// keep counts memory outside the queue, or takes it back.
func (q *queue) keep(sizeBytes int) {
	q.mu.Lock()
	q.count(sizeBytes)
	q.mu.Unlock()
	q.server.shedReplies()
}

// isBehind reports whether the connection must call catchUp before it builds a large reply.
func (q *queue) isBehind() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.err != nil || q.sending && q.server.replies.isScarce()
}

// catchUp waits for the client to read its replies, if memory is scarce. It returns an error if the connection has failed.
func (q *queue) catchUp() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.sending && q.server.replies.isScarce() {
		q.sent.Wait()
	}
	return q.err
}

// push appends a command to the list, once there is room. Called with mu held.
func (q *queue) push(r *request) {
	for q.isFull() {
		q.mu.Unlock()
		q.send() // replies to immediate commands may still be unsent
		q.mu.Lock()
		if q.isFull() {
			q.changed.Wait()
		}
	}
	q.list = append(q.list, r)
	q.bytes += r.commandBytes()
}

// commandBytes returns the memory that a command keeps from when it is queued. The cache may drop its script meanwhile.
func (r *request) commandBytes() int {
	size := int(unsafe.Sizeof(*r)) + r.size + len(r.busyKey)
	if r.script != nil {
		size += r.script.sizeBytes
	}
	return size
}

// resultBytes returns the memory that a finished command keeps in addition.
func (r *request) resultBytes() int { return cap(r.Reply.Buf) }

// hold keeps all later replies back until release is called. Later commands still run.
func (q *queue) hold() (release func()) {
	r := &request{}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.push(r)
	return func() {
		q.mu.Lock()
		r.done = true
		q.mu.Unlock()
		q.send()
	}
}

// isLast reports whether no command came after r.
func (q *queue) isLast(r *request) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.list) == 0 || q.list[len(q.list)-1] == r
}

// isRunning reports whether a command has no reply yet.
func (q *queue) isRunning() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.running > 0
}

func (q *queue) isFull() bool {
	return len(q.list) >= inFlightMax || q.running >= unfinishedMax || q.bytes > inFlightBytesMax ||
		len(q.list) > 0 && q.replyBytes > uncountedReplyBytes && q.server.replies.isScarce()
}

// withFollowers returns a command, and those that are queued behind it on the same key.
func (q *queue) withFollowers(r *request) (all []*request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for ; r != nil; r = r.next {
		all = append(all, r)
	}
	return all
}

// finish notes that consecutive commands on a key have their replies, and sends what can be sent. It returns the next command on that key,
// which the caller must run.
func (q *queue) finish(commands ...*request) (next *request) {
	q.mu.Lock()
	if q.running >= unfinishedMax {
		q.changed.Signal()
	}
	for _, r := range commands {
		r.done = true
		q.countReply(r)
		q.bytes += r.resultBytes()
		q.running--
		next = r.next
		if next == nil && q.last[r.busyKey] == r {
			delete(q.last, r.busyKey)
		}
	}
	q.mu.Unlock()
	q.send()
	return next
}

// wait returns when no command is in flight.
func (q *queue) wait() {
	q.send()
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.list) > 0 {
		q.changed.Wait()
	}
}

// send writes the replies that are next in order. One goroutine writes at a time, also on behalf of the others.
func (q *queue) send() {
	q.server.shedReplies()
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.sending {
		return
	}
	q.sending = true
	var room []byte
	for {
		batch, count := q.batch(&room)
		if count == 0 {
			break
		}
		if q.err == nil && len(batch) > 0 { // all of a reply may have been streamed
			q.mu.Unlock()
			_, err := q.to.Write(batch)
			q.mu.Lock()
			q.err = cmp.Or(q.err, err)
		}
		for _, r := range q.list[:count] {
			q.bytes -= r.commandBytes() + r.resultBytes()
			q.count(-r.resultBytes())
			r.release()
		}
		q.list = slices.Delete(q.list, 0, count)
		q.changed.Signal()
	}
	q.sending = false
	q.sent.Broadcast()
}

// stream writes a part of a reply at once. The queue must be empty.
func (q *queue) stream(part []byte) error {
	q.keep(cap(part))
	defer q.keep(-cap(part))
	q.mu.Lock()
	err := q.err
	q.mu.Unlock()
	if err == nil {
		if _, err = q.to.Write(part); err != nil {
			q.drop(err)
		}
	}
	return err
}

// drop discards all further output.
func (q *queue) drop(err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.err = err
	freedBytes := 0
	for _, r := range q.list { // They may be waiting behind a slow command.
		if r.done {
			freedBytes += r.resultBytes()
			r.Reply.Buf = nil
		}
	}
	q.bytes -= freedBytes
	q.count(-freedBytes)
}

// batch returns the replies that can be sent now, and their number. Called with mu held.
func (q *queue) batch(room *[]byte) (batch []byte, count int) {
	for _, r := range q.list {
		if !r.done || count > 0 && len(batch)+len(r.Reply.Buf) > batchBytes {
			break
		}
		if count == 0 {
			batch = r.Reply.Buf // a single reply needs no copy
		} else {
			if count == 1 {
				*room = append((*room)[:0], batch...)
			}
			*room = append(*room, r.Reply.Buf...)
			batch = *room
		}
		count++
	}
	return batch, count
}
