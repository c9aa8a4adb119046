package redis

import (
	"context"
	"math"
	"strings"
	"sync/atomic"

	"github.com/sessnode/sessnode/redis/internal/protocol"
)

var keyCommands = []command{
	countingKeys(command{name: "del", access: writes, fields: noFields}, (*value).remove),
	countingKeys(command{name: "unlink", access: writes, fields: noFields}, (*value).remove),
	countingKeys(command{name: "exists", access: looks, fields: noFields}, (*value).exists),
	countingKeys(command{name: "touch", access: looks, fields: noFields}, (*value).exists),
	{name: "type", arity: 2, access: looks, fields: noFields, onKey: typeOf},
	{name: "expire", arity: -3, access: writes, fields: noFields, slides: inSeconds.slideTTL, onKey: expire(inSeconds)},
	{name: "pexpire", arity: -3, access: writes, fields: noFields, slides: inMillis.slideTTL, onKey: expire(inMillis)},
	{name: "expireat", arity: -3, access: writes, fields: noFields, onKey: expire(atSecond)},
	{name: "pexpireat", arity: -3, access: writes, fields: noFields, onKey: expire(atMilli)},
	{name: "persist", arity: 2, access: writes, fields: noFields, onKey: persist},
	{name: "ttl", arity: 2, access: looks, fields: noFields, onKey: timeToLive(1000)},
	{name: "pttl", arity: 2, access: looks, fields: noFields, onKey: timeToLive(1)},
	{name: "expiretime", arity: 2, access: looks, fields: noFields, onKey: expiryTime(1000)},
	{name: "pexpiretime", arity: 2, access: looks, fields: noFields, onKey: expiryTime(1)},
	{name: "rename", arity: 3, access: writes, run: rename},
	{name: "renamenx", arity: 3, access: writes, atomic: true, run: renameInWorkspace},
}

func noFields([][]byte) [][]byte { return nil }

// peeks is the access of a step with which a write prepares itself. The client learns nothing that would let a stale write through.
const peeks access = 0

// on wraps a handler, so that it returns WRONGTYPE for a key of another type.
func on(kind string, do keyCommand) keyCommand {
	return func(r *request, v *value) error {
		if err := v.must(kind); err != nil {
			return err
		}
		return do(r, v)
	}
}

// keyIfAlone returns command.key for a command that takes any number of keys, with count arguments per key.
func keyIfAlone(count int) func(args [][]byte) ([]byte, bool) {
	return func(args [][]byte) ([]byte, bool) { return args[0], len(args) == count }
}

// countingKeys completes a command that visits any number of keys, and replies with the number for which counts is true.
func countingKeys(c command, counts func(v *value) bool) command {
	c.arity = -2
	c.key = keyIfAlone(1)
	c.onKey = func(r *request, v *value) error {
		r.reply.Bool(counts(v))
		return nil
	}
	c.run = func(ctx context.Context, r *request) error {
		var total atomic.Int64
		err := r.eachKey(len(r.args), func(i int) error {
			counted := false
			err := r.do(ctx, r.args[i], &step{by: r, access: c.access, partial: c.fields != nil, apply: func(v *value) { counted = counts(v) }})
			if err == nil && counted {
				total.Add(1)
			}
			return err
		})
		if err != nil && c.access == writes {
			return protocol.Partly(err, int(total.Load()), len(r.args))
		} else if err != nil {
			return err
		}
		r.reply.Int(total.Load())
		return nil
	}
	return c
}

func typeOf(r *request, v *value) error {
	r.reply.Simple(v.kind)
	return nil
}

// expire returns EXPIRE, PEXPIRE, EXPIREAT or PEXPIREAT.
func expire(form timeForm) keyCommand {
	return func(r *request, v *value) error {
		when, err := parseExpireConditions(r.args[2:])
		if err != nil {
			return err
		}
		deadline, err := form.deadline(r.args[1], math.MinInt64, v.now, r.command.name)
		if err != nil {
			return err
		}
		sets := v.exists() && when.hold(v.deadline, deadline)
		if r.reply.Bool(sets); sets || !v.exists() && deadline <= v.now && !when.nx && !when.gt { // the key may exist on an unreachable member
			v.expire(deadline, form.expiry)
		}
		return nil
	}
}

// expireConditions are the options of EXPIRE.
type expireConditions struct{ nx, xx, gt, lt bool }

func parseExpireConditions(words [][]byte) (c expireConditions, err error) {
	for _, word := range words {
		switch protocol.Lower(word) {
		case "nx":
			c.nx = true
		case "xx":
			c.xx = true
		case "gt":
			c.gt = true
		case "lt":
			c.lt = true
		default:
			return c, protocol.Error(strings.TrimRight("ERR Unsupported option "+protocol.ShownWord(word, len(word)), "\r\n"))
		}
	}
	switch {
	case c.nx && (c.xx || c.gt || c.lt):
		return c, protocol.Error("ERR NX and XX, GT or LT options at the same time are not compatible")
	case c.gt && c.lt:
		return c, protocol.Error("ERR GT and LT options at the same time are not compatible")
	}
	return c, nil
}

// hold reports whether next may replace a deadline, which is 0 for a key without a TTL.
func (c expireConditions) hold(deadline, next int64) bool {
	if deadline == 0 {
		return !c.xx && !c.gt
	}
	return !c.nx && (!c.gt || next > deadline) && (!c.lt || next < deadline)
}

func persist(r *request, v *value) error {
	r.reply.Bool(v.persist())
	return nil
}

// timeToLive returns TTL or PTTL.
func timeToLive(unitMillis int64) keyCommand {
	return func(r *request, v *value) error {
		r.reply.Int(v.timeToLive(unitMillis))
		return nil
	}
}

// expiryTime returns EXPIRETIME or PEXPIRETIME.
func expiryTime(unitMillis int64) keyCommand {
	return func(r *request, v *value) error {
		if ttl := v.timeToLive(1); ttl < 0 {
			r.reply.Int(ttl)
		} else {
			r.reply.Int((v.deadline + unitMillis/2) / unitMillis)
		}
		return nil
	}
}

// timeToLive returns the TTL in the given unit, rounded; -1 if the key has none, and -2 if it does not exist.
func (v *value) timeToLive(unitMillis int64) int64 {
	switch {
	case !v.exists():
		return -2
	case v.deadline == 0:
		return -1
	}
	return (v.deadline - v.now + unitMillis/2) / unitMillis
}
