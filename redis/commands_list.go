package redis

import (
	"cmp"
	"context"

	"github.com/sessnode/sessnode/internal/collection"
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
			return wrongArity(r.command.name)
		}
		count, err := parsePopCount(r.args)
		if err := cmp.Or(err, v.must(typeList)); err != nil {
			return err
		}
		switch hasCount := len(r.args) == 2; {
		case hasCount && v.exists():
			r.reply.elements(v.pop(end, count))
		case hasCount:
			r.reply.nullArray()
		case v.exists():
			r.reply.bulk(v.pop(end, 1)[0])
		default:
			r.reply.null()
		}
		return nil
	}
}

func (r *reply) elements(texts [][]byte) {
	r.array(len(texts))
	for _, text := range texts {
		r.bulk(text)
	}
}

// getElement is LINDEX.
func getElement(r *request, v *value) error {
	if v.survey != nil && v.kind == typeList && !v.cleared { // Only the buckets of the ends were loaded; see endQuery.
		r.reply.bulk(v.outermost(listEndAt[string(r.args[1])]))
		return nil
	}
	switch index, err := v.parseListIndex(r.args[1]); err {
	case nil:
		r.reply.bulk(v.element(index))
	case errNoKey, errListIndex:
		r.reply.null()
	default:
		return err
	}
	return nil
}

// listEndAt has the indexes that name an end of every list.
var listEndAt = map[string]listEnd{"0": listHead, "-1": listTail}

// endQuery is command.query for LINDEX.
func endQuery(args [][]byte) *collection.Query {
	if listEndAt[string(args[1])] != 0 {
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
	r.reply.ok()
	return nil
}

const errListIndex replyError = "ERR index out of range"

// parseListIndex parses the index of an element. A negative one counts from the tail.
func (v *value) parseListIndex(word []byte) (int, error) {
	index, ok := parseInt(word)
	length := int64(len(v.ranking()))
	switch {
	case !v.exists():
		return 0, errNoKey
	case !ok:
		return 0, errNotInt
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
	r.reply.array(to - from)
	for i := from; i < to; i++ {
		r.reply.bulk(v.element(i))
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
	r.reply.ok()
	return nil
}

// parseListRange parses two inclusive indexes, and returns the bounds of a slice of the ranking.
func (v *value) parseListRange(first, last []byte) (from, to int, err error) {
	start, isStart := parseInt(first)
	stop, isStop := parseInt(last)
	if !isStart || !isStop {
		return 0, 0, errNotInt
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
		if from, to = listEnds[lower(r.args[2])], listEnds[lower(r.args[3])]; from == 0 || to == 0 {
			return errSyntax
		}
	}
	source, err := r.workingList(ctx, r.args[0], reads|writes)
	if err != nil {
		return err
	}
	if !source.exists() {
		r.reply.null()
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
	r.reply.bulk(text)
	return nil
}

// popFromFirstList is LMPOP. It runs in a workspace.
func popFromFirstList(ctx context.Context, r *request) error {
	keyCount, ok := parseInt(r.args[0])
	if !ok || keyCount < 1 {
		return replyError("ERR numkeys should be greater than 0")
	}
	if keyCount > int64(len(r.args)-2) {
		return errSyntax
	}
	end, options, count := listEnds[lower(r.args[keyCount+1])], r.args[keyCount+2:], int64(1)
	if end != 0 && len(options) >= 2 && lower(options[0]) == "count" {
		if count, ok = parseInt(options[1]); !ok || count < 1 {
			return replyError("ERR count should be greater than 0")
		}
		options = options[2:]
	}
	if end == 0 || len(options) > 0 {
		return errSyntax
	}
	for _, key := range r.args[1 : keyCount+1] {
		v, err := r.workingList(ctx, key, reads|writes)
		if err != nil {
			return err
		}
		if v.exists() {
			r.reply.array(2)
			r.reply.bulk(key)
			r.reply.elements(v.pop(end, count))
			return nil
		}
	}
	r.reply.nullArray()
	return nil
}

// workingList returns the workspace's copy of a key that is a list or does not exist.
func (r *request) workingList(ctx context.Context, key []byte, a access) (list *value, err error) {
	if err := r.do(ctx, key, &step{by: r, access: a, apply: func(v *value) { list = v }}); err != nil {
		return nil, err
	}
	return list, list.must(typeList)
}
