package redis

import (
	"slices"
	"strconv"

	"github.com/sessnode/sessnode/redis/internal/protocol"
)

var hashCommands = []command{
	{name: "hget", arity: 3, access: reads, fields: everyField(typeHash, 1), onKey: on(typeHash, hashGet)},
	{name: "hmget", arity: -3, access: reads, fields: everyField(typeHash, 1), onKey: on(typeHash, hashGetSeveral)},
	{name: "hgetall", arity: 2, access: reads, onKey: on(typeHash, hashList(true, true))},
	{name: "hkeys", arity: 2, access: reads, namesOnly: true, onKey: on(typeHash, hashList(true, false))},
	{name: "hvals", arity: 2, access: reads, onKey: on(typeHash, hashList(false, true))},
	{name: "hlen", arity: 2, access: looks, query: countQuery, namesOnly: true, onKey: on(typeHash, countFields)},
	{name: "hexists", arity: 3, access: looks, fields: everyField(typeHash, 1), namesOnly: true, onKey: on(typeHash, hasField)},
	{name: "hset", arity: -4, access: writes, fields: everyField(typeHash, 2), namesOnly: true, onKey: hashSet},
	{name: "hmset", arity: -4, access: writes, fields: everyField(typeHash, 2), namesOnly: true, onKey: hashSet},
	{name: "hsetnx", arity: 4, access: writes, fields: everyField(typeHash, 2), namesOnly: true, onKey: on(typeHash, hashSetNew)},
	{name: "hdel", arity: -3, access: writes, fields: everyField(typeHash, 1), namesOnly: true, onKey: on(typeHash, deleteFields)},
	{name: "hincrby", arity: 4, access: writes, fields: everyField(typeHash, 2), onKey: hashCount},
	{name: "hincrbyfloat", arity: 4, access: writes, fields: everyField(typeHash, 2), onKey: hashCountFloat},
	{name: "hstrlen", arity: 3, access: looks, fields: everyField(typeHash, 1), onKey: on(typeHash, hashFieldLength)},
	{name: "hscan", arity: -3, access: reads, query: pageQuery, onKey: scanFields(typeHash)},
}

func hashGet(r *request, v *value) error {
	r.reply.ValueOrNull(v.field(string(r.args[1])))
	return nil
}

func hashGetSeveral(r *request, v *value) error {
	r.reply.Array(len(r.args) - 1)
	for _, name := range r.args[1:] {
		if r.reply.ValueOrNull(v.field(string(name))); len(r.reply.Buf) > r.conn.server.conf.CommandBytesMax {
			return r.replyTooLarge()
		}
	}
	return nil
}

// hashList returns HGETALL, HKEYS or HVALS.
func hashList(names, texts bool) keyCommand {
	return func(r *request, v *value) error {
		if names && texts {
			r.reply.Pairs(v.fieldCount())
		} else {
			r.reply.Array(v.fieldCount())
		}
		for name, text := range v.fields() {
			if names {
				r.reply.Text(name)
			}
			if texts {
				r.reply.Bulk(text)
			}
		}
		return nil
	}
}

func hashFieldLength(r *request, v *value) error {
	text, _ := v.field(string(r.args[1]))
	r.reply.Int(int64(len(text)))
	return nil
}

// hashSet is HSET and HMSET.
func hashSet(r *request, v *value) error {
	if len(r.args)%2 == 0 {
		return protocol.WrongArity(r.command.name)
	}
	if err := v.must(typeHash); err != nil {
		return err
	}
	added := int64(0)
	for pair := range slices.Chunk(r.args[1:], 2) {
		name := string(pair[0])
		if _, had := v.field(name); !had {
			added++
		}
		v.setField(name, pair[1])
	}
	if r.command.name == "hmset" {
		r.reply.OK()
	} else {
		r.reply.Int(added)
	}
	return nil
}

func hashSetNew(r *request, v *value) error {
	_, had := v.field(string(r.args[1]))
	if r.reply.Bool(!had); !had {
		v.setField(string(r.args[1]), r.args[2])
	}
	return nil
}

func hashCount(r *request, v *value) error {
	by, ok := protocol.ParseInt(r.args[2])
	if !ok {
		return protocol.ErrNotInt
	}
	if err := v.must(typeHash); err != nil {
		return err
	}
	text, had := v.field(string(r.args[1]))
	sum, err := addTo(text, had, by, protocol.Error("ERR hash value is not an integer"))
	if err != nil {
		return err
	}
	v.setField(string(r.args[1]), strconv.AppendInt(nil, sum, 10))
	r.reply.Int(sum)
	return nil
}

func hashCountFloat(r *request, v *value) error {
	by, ok := protocol.ParseLongDouble(r.args[2])
	switch {
	case !ok:
		return protocol.ErrNotFloat
	case by.IsInf():
		return protocol.Error("ERR value is NaN or Infinity")
	}
	if err := v.must(typeHash); err != nil {
		return err
	}
	text, had := v.field(string(r.args[1]))
	sum, err := addFloatTo(text, had, by, protocol.Error("ERR hash value is not a float"))
	if err != nil {
		return err
	}
	v.setField(string(r.args[1]), sum)
	r.reply.Bulk(sum)
	return nil
}
