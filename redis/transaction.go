package redis

import (
	"bytes"
	"context"
	"fmt"
	"time"
)

var transactionCommands = []command{
	{name: "multi", arity: 1, atOnce: multi, notQueued: true},
	{name: "discard", arity: 1, atOnce: discard, notQueued: true},
	{name: "exec", arity: 1, run: runTransaction, notQueued: true},
}

// transaction has the commands between MULTI and EXEC. Consecutive commands on one key are atomic together. Between different keys other
// clients may come in, because those live on different nodes.
type transaction struct {
	list      []*request // at most queuedMax
	sizeBytes int        // at most Config.CommandBytesMax
	broken    bool       // a command was refused, so that none will run
}

// queuedMax bounds the commands of a transaction.
const queuedMax = 16_384

func multi(c *conn, r *request) {
	if c.client.batch != nil {
		r.reply.fail("ERR MULTI calls can not be nested")
		return
	}
	c.client.batch = &transaction{}
	r.reply.ok()
}

func discard(c *conn, r *request) {
	if c.client.batch == nil {
		r.reply.fail("ERR DISCARD without MULTI")
		return
	}
	c.client.batch = nil
	r.reply.ok()
}

// queue answers a command that waits for EXEC.
func (t *transaction) queue(c *conn, r *request) {
	if bytesMax := c.server.conf.CommandBytesMax; len(t.list) == queuedMax || t.sizeBytes+r.size > bytesMax {
		c.refuse(fmt.Sprintf("ERR the transaction is too large: the limit is %d commands and %d bytes after MULTI", queuedMax, bytesMax))
		return
	}
	t.list, t.sizeBytes = append(t.list, r), t.sizeBytes+r.size
	queued := &request{reply: reply{resp: c.client.resp}}
	queued.reply.simple("QUEUED")
	c.out.answer(queued)
}

// runTransaction is EXEC. Its reply is sent while it grows.
func runTransaction(ctx context.Context, r *request) error {
	c := r.conn
	t := c.client.batch // no command runs beside this one, that which reads commands waits for it
	c.client.batch = nil
	switch {
	case t == nil:
		return replyError("ERR EXEC without MULTI")
	case t.broken:
		return replyError("EXECABORT Transaction discarded because of previous errors.")
	}
	r.reply.array(len(t.list))
	for rest := t.list; len(rest) > 0; {
		group := rest[:onSameKey(rest)]
		rest = rest[len(group):]
		for _, q := range group {
			q.inside, q.app, q.database, q.reply.resp = r, c.client.app, c.client.database, c.client.resp // an earlier command may have changed them
		}
		runTogether(ctx, group)
		for _, q := range group {
			r.reply.buf, q.reply.buf = append(r.reply.buf, q.reply.buf...), nil
			_ = r.stream() // the rest runs even if the client is gone, as in Redis
		}
	}
	return nil
}

// onSameKey returns how many commands at the front of a list are on the same key, at least one.
func onSameKey(list []*request) int {
	first, ok := list[0].onlyKey()
	for count := 1; ok && count < len(list); count++ {
		if key, ok := list[count].onlyKey(); !ok || !bytes.Equal(key, first) {
			return count
		}
	}
	if !ok {
		return 1
	}
	return len(list)
}

// runTogether runs one command, or several on the same key as one step.
func runTogether(ctx context.Context, group []*request) {
	first := group[0]
	if len(group) == 1 {
		first.run(ctx)
		return
	}
	started := time.Now()
	key, _ := first.onlyKey()
	err := first.conn.server.do(ctx, first.name(key), stepOf(group...))
	for _, q := range group {
		q.finish(err, time.Since(started)/time.Duration(len(group)))
	}
}
