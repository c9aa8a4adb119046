package redis

import (
	"cmp"
	"context"

	"github.com/sessnode/sessnode/internal/session/collection"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

var listCommands = []command{
	{name: "lpush", arity: -3, access: writes, onKey: on(typeList, pushElements(listHead))},
	{name: "rpush", arity: -3, access: writes, onKey: on(typeList, pushElements(listTail))},
	{name: "lpushx", arity: -3, access: writes, onKey: on(typeList, pushIfExists(listHead))},
	{name: "rpushx", arity: -3, access: writes, onKey: on(typeList, pushIfExists(listTail))},
	{name: "lpop", arity: -2, access: reads | writes, onKey: popElements(listHead)},
	{name: "rpop", arity: -2, access: reads | writes, onKey: popElements(listTail)},
	{name: "llen", arity: 2, access: looks, query: countQuery, onKey: on(typeList, countFields)},
	{name: "lindex", arity: 3, access: reads, query: endQuery, onKey: on(typeList, getElement)},
	{name: "lset", arity: 4, access: writes, onKey: on(typeList, setElement)},
	{name: "lrange", arity: 4, access: reads, onKey: listElements},
	{name: "ltrim", arity: 4, access: writes, onKey: trimList},
	{name: "linsert", arity: 5, access: writes, onKey: insertElement},
	{name: "lrem", arity: 4, access: writes, onKey: removeElements},
	{name: "lpos", arity: -3, access: reads, onKey: locateElements},
	{name: "lmove", arity: 5, access: reads | writes, atomic: true, run: moveElement},
	{name: "rpoplpush", arity: 3, access: reads | writes, atomic: true, run: moveElement},
	{name: "lmpop", arity: -4, access: reads | writes, atomic: true, run: popFromFirstList},
}

// listEnds has the ends by their names in commands.
var listEnds = map[string]listEnd{"left": listHead, "right": listTail}

// pushElements returns LPUSH or RPUSH.
func pushElements(end listEnd) keyCommand {
	return func(r *request, v *value) error {
		v.push(end, r.args[1:]...)
		return countFields(r, v)
	}
}

// pushIfExists returns LPUSHX or RPUSHX.
func pushIfExists(end listEnd) keyCommand {
	return func(r *request, v *value) error {
		if v.exists() {
			v.push(end, r.args[1:]...)
		}
		return countFields(r, v)
	}
}

// popElements returns LPOP or RPOP.
func popElements(end listEnd) keyCommand {
	return func(r *request, v *value) error {
		if len(r.args) > 2 {
			return protocol.WrongArity(r.command.name)
		}
		count, err := parsePopCount(r.args)
		if err := cmp.Or(err, v.must(typeList)); err != nil {
			return err
		}
		switch hasCount := len(r.args) == 2; {
		case hasCount && v.exists():
			replyElements(&r.reply, v.pop(end, count))
		case hasCount:
			r.reply.NullArray()
		case v.exists():
			r.reply.Bulk(v.pop(end, 1)[0])
		default:
			r.reply.Null()
		}
		return nil
	}
}

func replyElements(r *protocol.Reply, texts [][]byte) {
	r.Array(len(texts))
	for _, text := range texts {
		r.Bulk(text)
	}
}

// getElement is LINDEX.
func getElement(r *request, v *value) error {
	switch index, err := v.parseListIndex(r.args[1]); err {
	case nil:
		r.reply.Bulk(v.element(index))
	case protocol.ErrNoKey, errListIndex:
		r.reply.Null()
	default:
		return err
	}
	return nil
}

// endQuery is command.query for LINDEX. The first and the last of the loaded elements are then those of the list.
func endQuery(args [][]byte) *collection.Query {
	if index, ok := protocol.ParseInt(args[1]); ok && (index == 0 || index == -1) {
		return &collection.Query{Ends: true}
	}
	return nil
}

// setElement is LSET.
func setElement(r *request, v *value) error {
	index, err := v.parseListIndex(r.args[1])
	if err != nil {
		return err
	}
	e := v.ranking()[index]
	v.putElement(e.member, e.score, r.args[2])
	r.reply.OK()
	return nil
}

const errListIndex protocol.Error = "ERR index out of range"

// parseListIndex parses the index of an element. A negative one counts from the tail.
func (v *value) parseListIndex(word []byte) (int, error) {
	index, ok := protocol.ParseInt(word)
	length := int64(len(v.ranking()))
	switch {
	case !v.exists():
		return 0, protocol.ErrNoKey
	case !ok:
		return 0, protocol.ErrNotInt
	case index < -length || index >= length:
		return 0, errListIndex
	}
	return int((index + length) % length), nil
}

// listElements is LRANGE.
func listElements(r *request, v *value) error {
	from, to, err := v.parseListRange(r.args[1], r.args[2])
	if err != nil {
		return err
	}
	r.reply.Array(to - from)
	for i := from; i < to; i++ {
		r.reply.Bulk(v.element(i))
	}
	return nil
}

// trimList is LTRIM.
func trimList(r *request, v *value) error {
	from, to, err := v.parseListRange(r.args[1], r.args[2])
	if err != nil {
		return err
	}
	if v.exists() {
		v.written = true // In Redis, WATCH notices even a trim that removes nothing.
		v.deleteRanks(to, len(v.ranking()))
		v.deleteRanks(0, from)
	}
	r.reply.OK()
	return nil
}

// parseListRange parses two inclusive indexes, and returns the bounds of a slice of the ranking.
func (v *value) parseListRange(first, last []byte) (from, to int, err error) {
	start, isStart := protocol.ParseInt(first)
	stop, isStop := protocol.ParseInt(last)
	if !isStart || !isStop {
		return 0, 0, protocol.ErrNotInt
	}
	if err := v.must(typeList); err != nil {
		return 0, 0, err
	}
	length := int64(len(v.ranking()))
	if start < 0 {
		start = max(start+length, 0)
	}
	if stop < 0 {
		stop += length
	}
	if stop = min(stop, length-1); start > stop {
		return 0, 0, nil
	}
	return int(start), int(stop) + 1, nil
}

// moveElement is LMOVE and RPOPLPUSH. It runs in a workspace, whose steps change only working copies.
func moveElement(ctx context.Context, r *request) error {
	from, to := listTail, listHead
	if len(r.args) > 2 {
		if from, to = listEnds[protocol.Lower(r.args[2])], listEnds[protocol.Lower(r.args[3])]; from == 0 || to == 0 {
			return protocol.ErrSyntax
		}
	}
	source, err := r.workingList(ctx, r.args[0], reads|writes)
	if err != nil {
		return err
	}
	if !source.exists() {
		r.reply.Null()
		return nil
	}
	target, err := r.workingList(ctx, r.args[1], writes)
	if err != nil {
		return err
	}
	index := source.indexFrom(from, 0)
	name, text := source.ranking()[index].member, source.element(index)
	target.push(to, text) // The push comes first, so that rotating a list of one element does not delete the key and its TTL.
	source.deleteFields([][]byte{[]byte(name)})
	r.reply.Bulk(text)
	return nil
}

// popFromFirstList is LMPOP. It runs in a workspace.
func popFromFirstList(ctx context.Context, r *request) error {
	keyCount, ok := protocol.ParseInt(r.args[0])
	if !ok || keyCount < 1 {
		return protocol.Error("ERR numkeys should be greater than 0")
	}
	if keyCount > int64(len(r.args)-2) {
		return protocol.ErrSyntax
	}
	end, options, count := listEnds[protocol.Lower(r.args[keyCount+1])], r.args[keyCount+2:], int64(1)
	if end != 0 && len(options) >= 2 && protocol.Lower(options[0]) == "count" {
		if count, ok = protocol.ParseInt(options[1]); !ok || count < 1 {
			return protocol.Error("ERR count should be greater than 0")
		}
		options = options[2:]
	}
	if end == 0 || len(options) > 0 {
		return protocol.ErrSyntax
	}
	for _, key := range r.args[1 : keyCount+1] {
		v, err := r.workingList(ctx, key, reads|writes)
		if err != nil {
			return err
		}
		if v.exists() {
			r.reply.Array(2)
			r.reply.Bulk(key)
			replyElements(&r.reply, v.pop(end, count))
			return nil
		}
	}
	r.reply.NullArray()
	return nil
}

// workingList returns the workspace's copy of a key that is a list or does not exist.
func (r *request) workingList(ctx context.Context, key []byte, a access) (list *value, err error) {
	if err := r.do(ctx, key, &step{by: r, access: a, apply: func(v *value) { list = v }}); err != nil {
		return nil, err
	}
	return list, list.must(typeList)
}
