package redis

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/sessnode/sessnode/redis/internal/protocol"
)

var setCommands = []command{
	{name: "sadd", arity: -3, access: writes, fields: everyField(typeSet, 1), onKey: on(typeSet, addMembers)},
	{name: "srem", arity: -3, access: writes, fields: everyField(typeSet, 1), onKey: on(typeSet, deleteFields)},
	{name: "sismember", arity: 3, access: looks, fields: everyField(typeSet, 1), onKey: on(typeSet, hasField)},
	{name: "smismember", arity: -3, access: looks, fields: everyField(typeSet, 1), onKey: on(typeSet, hasMembers)},
	{name: "smembers", arity: 2, access: reads, onKey: on(typeSet, listMembers)},
	{name: "scard", arity: 2, access: looks, query: countQuery, onKey: on(typeSet, countFields)},
	{name: "spop", arity: -2, access: reads | writes, onKey: popMembers},
	{name: "srandmember", arity: -2, access: reads, onKey: randomMembers},
	{name: "sscan", arity: -3, access: reads, query: pageQuery, onKey: scanFields(typeSet)},
	{name: "smove", arity: 4, access: writes, atomic: true, run: moveMember},
	{name: "sunion", arity: -2, access: reads, run: listCombined(union)},
	{name: "sinter", arity: -2, access: reads, run: listCombined(intersection)},
	{name: "sdiff", arity: -2, access: reads, run: listCombined(subtraction)},
	{name: "sunionstore", arity: -3, access: writes, atomic: true, run: storeCombined(union)},
	{name: "sinterstore", arity: -3, access: writes, atomic: true, run: storeCombined(intersection)},
	{name: "sdiffstore", arity: -3, access: writes, atomic: true, run: storeCombined(subtraction)},
}

// addMember adds a member to a set, or to a key that does not exist, and reports whether it is new.
func (v *value) addMember(member string) bool {
	_, had := v.field(member)
	if !had {
		v.put(typeSet, member, nil)
	}
	return !had
}

func addMembers(r *request, v *value) error {
	v.expectEdits(len(r.args) - 1)
	added := int64(0)
	for _, member := range r.args[1:] {
		if v.addMember(string(member)) {
			added++
		}
	}
	r.reply.Int(added)
	return nil
}

func hasMembers(r *request, v *value) error {
	r.reply.Array(len(r.args) - 1)
	for _, member := range r.args[1:] {
		_, ok := v.field(string(member))
		r.reply.Bool(ok)
	}
	return nil
}

func listMembers(r *request, v *value) error {
	r.reply.Set(v.fieldCount())
	for member := range v.fields() {
		r.reply.Text(member)
	}
	return nil
}

func popMembers(r *request, v *value) error {
	count, err := parsePopCount(r.args)
	if err := cmp.Or(err, v.must(typeSet)); err != nil {
		return err
	}
	popped := v.deleteRanks(0, int(min(count, int64(v.fieldCount()))))
	if len(r.args) > 1 {
		r.reply.Set(len(popped))
	} else if len(popped) == 0 {
		r.reply.Null()
	}
	for _, s := range popped {
		r.reply.Text(s.member)
	}
	return nil
}

// randomMembers is SRANDMEMBER. A negative count allows repetitions.
func randomMembers(r *request, v *value) error {
	count, ok := int64(-1), true
	if len(r.args) > 1 {
		count, ok = protocol.ParseInt(r.args[1])
	}
	switch {
	case len(r.args) > 2:
		return protocol.ErrSyntax
	case !ok:
		return protocol.ErrNotInt
	case count == math.MinInt64:
		return protocol.Error(fmt.Sprintf("ERR value is out of range, value must between %d and %d", count+1, -(count + 1)))
	}
	if err := v.must(typeSet); err != nil {
		return err
	}
	all, repeats := v.ranking(), count < 0
	if count = max(count, -count); !repeats || len(all) == 0 {
		count = min(count, int64(len(all)))
	}
	if len(r.args) > 1 {
		r.reply.Number('*', count)
	} else if count == 0 {
		r.reply.Null()
	}
	taken := map[int]bool{}
	for ; count > 0; count-- {
		i := rand.N(len(all))
		if !repeats { // Floyd's algorithm for a sample
			last := len(all) - int(count)
			if i = rand.N(last + 1); taken[i] {
				i = last
			}
			taken[i] = true
		}
		if r.reply.Text(all[i].member); len(r.reply.Buf) > r.conn.server.conf.CommandBytesMax && repeats {
			return r.replyTooLarge()
		}
	}
	return nil
}

// moveMember is SMOVE. It runs in a workspace, whose steps change only working copies.
func moveMember(ctx context.Context, r *request) error {
	var source, target *value
	if err := r.do(ctx, r.args[0], &step{by: r, access: writes, apply: func(v *value) { source = v }}); err != nil || !source.exists() {
		r.reply.Int(0)
		return err
	}
	if err := r.do(ctx, r.args[1], &step{by: r, access: writes, apply: func(v *value) { target = v }}); err != nil {
		return err
	}
	if err := cmp.Or(source.must(typeSet), target.must(typeSet)); err != nil {
		return err
	}
	_, isMember := source.field(string(r.args[2]))
	if r.reply.Bool(isMember); isMember && source != target {
		source.deleteFields(r.args[2:])
		target.addMember(string(r.args[2]))
	}
	return nil
}
