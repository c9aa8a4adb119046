package redis

import (
	"cmp"
	"math"
	"slices"

	"github.com/sessnode/sessnode/internal/session/collection"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

var sortedSetCommands = []command{
	{name: "zadd", arity: -4, access: writes, fields: scoredMembers, onKey: addScores},
	{name: "zincrby", arity: 4, access: writes, fields: scoredMembers, onKey: addScores},
	{name: "zrem", arity: -3, access: writes, fields: everyField(typeSortedSet, 1), onKey: on(typeSortedSet, deleteFields)},
	{name: "zscore", arity: 3, access: reads, fields: everyField(typeSortedSet, 1), onKey: on(typeSortedSet, getScores)},
	{name: "zmscore", arity: -3, access: reads, fields: everyField(typeSortedSet, 1), onKey: on(typeSortedSet, getScores)},
	{name: "zcard", arity: 2, access: looks, query: countQuery, onKey: on(typeSortedSet, countFields)},
	{name: "zrank", arity: 3, access: looks, onKey: on(typeSortedSet, getRank(ascending))},
	{name: "zrevrank", arity: 3, access: looks, onKey: on(typeSortedSet, getRank(descending))},
	{name: "zpopmin", arity: -2, access: reads | writes, onKey: popScores(ascending)},
	{name: "zpopmax", arity: -2, access: reads | writes, onKey: popScores(descending)},
	{name: "zscan", arity: -3, access: reads, query: pageQuery, onKey: scanFields(typeSortedSet)},
	{name: "zcount", arity: 4, access: looks, onKey: countRange},
	{name: "zrange", arity: -4, access: reads, onKey: listRange(rangeQuery{})},
	{name: "zrevrange", arity: -4, access: reads, onKey: listRange(rangeQuery{by: byRank, order: descending})},
	{name: "zrangebyscore", arity: -4, access: reads, onKey: listRange(rangeQuery{by: byScore, order: ascending})},
	{name: "zrevrangebyscore", arity: -4, access: reads, onKey: listRange(rangeQuery{by: byScore, order: descending})},
	{name: "zremrangebyrank", arity: 4, access: writes, onKey: deleteRange(byRank)},
	{name: "zremrangebyscore", arity: 4, access: writes, onKey: deleteRange(byScore)},
}

// scoreOptions are the options of ZADD.
type scoreOptions struct{ nx, xx, gt, lt, ch, incr bool }

// parseScoreOptions returns the options of ZADD, and the score and member pairs that follow them.
func parseScoreOptions(words [][]byte) (o scoreOptions, pairs [][]byte) {
	for i, word := range words {
		switch protocol.Lower(word) {
		case "nx":
			o.nx = true
		case "xx":
			o.xx = true
		case "gt":
			o.gt = true
		case "lt":
			o.lt = true
		case "ch":
			o.ch = true
		case "incr":
			o.incr = true
		default:
			return o, words[i:]
		}
	}
	return o, nil
}

// scoredMembers is command.fields of ZADD and ZINCRBY.
func scoredMembers(args [][]byte) [][]byte {
	_, pairs := parseScoreOptions(args[1:])
	return everyField(typeSortedSet, 2)(pairs)
}

// parseScores checks the options against each other, and returns the members with their scores.
func (o scoreOptions) parseScores(pairs [][]byte) (all []scored, err error) {
	switch {
	case len(pairs) == 0 || len(pairs)%2 != 0:
		return nil, protocol.ErrSyntax
	case o.nx && o.xx:
		return nil, protocol.Error("ERR XX and NX options at the same time are not compatible")
	case o.nx && (o.gt || o.lt) || o.gt && o.lt:
		return nil, protocol.Error("ERR GT, LT, and/or NX options at the same time are not compatible")
	case o.incr && len(pairs) > 2:
		return nil, protocol.Error("ERR INCR option supports a single increment-element pair")
	}
	for pair := range slices.Chunk(pairs, 2) {
		score, ok := protocol.ParseDouble(pair[0])
		if !ok {
			return nil, protocol.ErrNotFloat
		}
		all = append(all, scored{string(pair[1]), score})
	}
	return all, nil
}

// addScores is ZADD and ZINCRBY.
func addScores(r *request, v *value) error {
	o, pairs := parseScoreOptions(r.args[1:])
	o.incr = o.incr || r.command.name == "zincrby"
	all, err := o.parseScores(pairs)
	if err := cmp.Or(err, v.must(typeSortedSet)); err != nil {
		return err
	}
	v.expectEdits(len(all))
	counted := int64(0)
	for _, s := range all {
		text, had := v.field(s.member)
		old := collection.Score(text)
		if o.incr && had && !o.nx {
			if s.score += old; math.IsNaN(s.score) {
				return protocol.Error("ERR resulting score is not a number (NaN)")
			}
		}
		refused := !had && o.xx || had && (o.nx || o.gt && s.score <= old || o.lt && s.score >= old)
		if !refused && (!had || s.score != old) {
			v.put(typeSortedSet, s.member, collection.EncodeScore(withoutNegativeZero(s.score)))
			if !had || o.ch {
				counted++
			}
		}
		if o.incr && refused {
			r.reply.Null()
		} else if o.incr {
			r.reply.Double(s.score)
		}
	}
	if !o.incr {
		r.reply.Int(counted)
	}
	return nil
}

// withoutNegativeZero returns a score as Redis stores it in a small sorted set.
func withoutNegativeZero(score float64) float64 {
	if score == 0 {
		return 0
	}
	return score
}

// getScores is ZSCORE and ZMSCORE.
func getScores(r *request, v *value) error {
	if r.command.name == "zmscore" {
		r.reply.Array(len(r.args) - 1)
	}
	for _, member := range r.args[1:] {
		if text, ok := v.field(string(member)); ok {
			r.reply.Double(collection.Score(text))
		} else {
			r.reply.Null()
		}
	}
	return nil
}

// getRank returns ZRANK or ZREVRANK.
func getRank(order direction) keyCommand {
	return func(r *request, v *value) error {
		if i, ok := v.rank(string(r.args[1])); ok {
			rank, _ := order.span(i, i+1, v.fieldCount())
			r.reply.Int(int64(rank))
		} else {
			r.reply.Null()
		}
		return nil
	}
}

// popScores returns ZPOPMIN or ZPOPMAX.
func popScores(order direction) keyCommand {
	return func(r *request, v *value) error {
		count, err := parsePopCount(r.args)
		if err := cmp.Or(err, v.must(typeSortedSet)); err != nil {
			return err
		}
		size := v.fieldCount()
		popped := v.deleteRanks(order.span(0, int(min(count, int64(size))), size))
		replyScored(&r.reply, popped, order, true, len(r.args) > 1)
		return nil
	}
}

// replyScored writes part of a ranking. In RESP3, nested puts each member and its score in their own array.
func replyScored(r *protocol.Reply, all []scored, order direction, withScores, nested bool) {
	if nested = nested && withScores && r.RESP == 3; withScores && !nested {
		r.Array(2 * len(all))
	} else {
		r.Array(len(all))
	}
	each := slices.All(all)
	if order == descending {
		each = slices.Backward(all)
	}
	for _, s := range each {
		if nested {
			r.Array(2)
		}
		if r.Text(s.member); withScores {
			r.Double(s.score)
		}
	}
}
