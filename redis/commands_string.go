package redis

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

var stringCommands = []command{
	{name: "get", arity: 2, access: reads, onKey: get},
	{name: "set", arity: -3, access: writes | creates, fields: textForGetOption, onKey: set, run: setOrLock},
	{name: "setex", arity: 4, access: writes | creates, fields: noFields, onKey: setFor("ex")},
	{name: "psetex", arity: 4, access: writes | creates, fields: noFields, onKey: setFor("px")},
	{name: "setnx", arity: 3, access: writes | creates, fields: noFields, onKey: setNew},
	{name: "getset", arity: 3, access: writes, onKey: getSet},
	{name: "getex", arity: -2, access: reads | writes, slides: slideTTLOfOption, onKey: getAndExpire},
	{name: "getdel", arity: 2, access: reads | writes, onKey: getAndDelete},
	{name: "strlen", arity: 2, access: looks, namesOnly: true, onKey: stringLength},
	{name: "mget", arity: -2, access: reads, key: keyIfAlone(1), onKey: getOne, run: getSeveral},
	{name: "mset", arity: -3, access: writes, key: keyIfAlone(2), fields: noFields, onKey: setOne, run: setSeveral},
	{name: "msetnx", arity: -3, access: writes, key: keyIfAlone(2), fields: noFields, onKey: setNew, atomic: true, run: setSeveralNew},
	{name: "append", arity: 3, access: writes, onKey: on(typeString, appendText)},
	{name: "getrange", arity: 4, access: reads, onKey: getRange},
	{name: "setrange", arity: 4, access: writes, onKey: setRange},
	{name: "incrbyfloat", arity: 3, access: writes, onKey: on(typeString, countFloat)},
	{name: "incr", arity: 2, access: writes, onKey: count(1)},
	{name: "decr", arity: 2, access: writes, onKey: count(-1)},
	{name: "incrby", arity: 3, access: writes, onKey: count(1)},
	{name: "decrby", arity: 3, access: writes, onKey: count(-1)},
}

func get(r *request, v *value) error {
	r.reply.ValueOrNull(v.text, v.exists())
	return v.must(typeString)
}

// getOne is MGET of one key.
func getOne(r *request, v *value) error {
	r.reply.Array(1)
	r.reply.ValueOrNull(v.text, v.kind == typeString)
	return nil
}

// getSeveral is MGET. It streams its reply between keys.
func getSeveral(ctx context.Context, r *request) error {
	r.reply.Array(len(r.args))
	for rest, count := r.args, 1; len(rest) > 0; {
		keys := rest[:min(count, len(rest))]
		rest, count = rest[len(keys):], min(8*count, parallelMax)
		texts, isString := make([][]byte, len(keys)), make([]bool, len(keys))
		err := r.eachKey(len(keys), func(i int) error {
			err := r.do(ctx, keys[i], &step{by: r, access: reads, apply: func(v *value) { texts[i], isString[i] = v.text, v.kind == typeString }})
			r.keep(len(texts[i]))
			return err
		})
		for i := 0; i < len(keys) && err == nil; i++ {
			r.reply.ValueOrNull(texts[i], isString[i])
			if err = r.stream(); len(texts[i]) > batchBytes { // Large values are loaded only as fast as the client reads them.
				count = 1
			}
		}
		for _, text := range texts {
			r.keep(-len(text))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func stringLength(r *request, v *value) error {
	r.reply.Int(int64(len(v.text) + v.omittedBytes))
	return v.must(typeString)
}

func set(r *request, v *value) error {
	o, err := parseSetOptions(r.args[2:], true)
	if err != nil {
		return err
	}
	return r.set(v, r.args[1], o)
}

// textForGetOption is command.fields for SET.
func textForGetOption(args [][]byte) [][]byte {
	if slices.ContainsFunc(args[2:], func(option []byte) bool { return bytes.EqualFold(option, []byte("get")) }) {
		return [][]byte{[]byte(model.AttrRedisString)}
	}
	return nil
}

// set changes a string as SET does, and answers as it does.
func (r *request) set(v *value, text []byte, o setOptions) error {
	deadline, how, err := o.deadline(v.now, r.command.name)
	if err != nil {
		return err
	}
	refused := o.condition == "nx" && v.exists() || o.condition == "xx" && !v.exists()
	switch {
	case o.get:
		if err := get(r, v); err != nil {
			return err
		}
		r.gotValue = v.exists()
	case refused:
		r.reply.Null()
	default:
		r.reply.OK()
	}
	if refused {
		return nil
	}
	if v.setString(text); how != expiryKept {
		v.expire(deadline, how)
	} else if o.ttl != "keepttl" {
		v.persist()
	}
	return nil
}

// setOne is MSET of one key.
func setOne(r *request, v *value) error { return r.set(v, r.args[1], setOptions{}) }

// setSeveral is MSET.
func setSeveral(ctx context.Context, r *request) error {
	if len(r.args)%2 != 0 {
		return protocol.WrongArity("mset")
	}
	r.reply.OK()
	return r.setPairs(ctx)
}

// setSeveralNew is MSETNX.
func setSeveralNew(ctx context.Context, r *request) error {
	if len(r.args)%2 != 0 {
		return protocol.WrongArity("msetnx")
	}
	for pair := range slices.Chunk(r.args, 2) {
		exists := false
		if err := r.do(ctx, pair[0], &step{by: r, access: peeks, partial: true, apply: func(v *value) { exists = v.exists() }}); err != nil || exists {
			r.reply.Int(0)
			return err
		}
	}
	r.reply.Int(1)
	return r.setPairs(ctx)
}

// setPairs sets the keys, the largest first: if one is over the size limit, none changes.
func (r *request) setPairs(ctx context.Context) error {
	var pairs [][][]byte
	seen := map[string]bool{}
	for i := len(r.args) - 2; i >= 0; i -= 2 { // If a key comes twice, its last value counts.
		if key := string(r.args[i]); !seen[key] {
			seen[key], pairs = true, append(pairs, r.args[i:i+2])
		}
	}
	sizeOf := func(pair [][]byte) int { return r.name(pair[0]).attrKeyBytes() + len(pair[1]) }
	slices.SortStableFunc(pairs, func(a, b [][]byte) int { return cmp.Compare(sizeOf(b), sizeOf(a)) })
	var done atomic.Int64
	err := r.eachKey(len(pairs), func(i int) error {
		err := r.do(ctx, pairs[i][0], &step{by: r, access: writes, partial: true, apply: func(v *value) {
			v.setString(pairs[i][1])
			v.persist()
		}})
		if err == nil {
			done.Add(1)
		}
		return err
	})
	if err != nil {
		return protocol.Partly(err, int(done.Load()), len(pairs))
	}
	return nil
}

// setFor returns SETEX or PSETEX, which are SET with an option.
func setFor(option string) keyCommand {
	return func(r *request, v *value) error { return r.set(v, r.args[2], setOptions{ttl: option, time: r.args[1]}) }
}

func setNew(r *request, v *value) error {
	if r.reply.Bool(!v.exists()); !v.exists() {
		v.setString(r.args[1])
	}
	return nil
}

func getSet(r *request, v *value) error { return r.set(v, r.args[1], setOptions{get: true}) }

func getAndDelete(r *request, v *value) error {
	if err := get(r, v); err != nil {
		return err
	}
	v.remove()
	return nil
}

func getAndExpire(r *request, v *value) error {
	o, err := parseSetOptions(r.args[1:], false)
	if err = cmp.Or(err, get(r, v)); err != nil {
		return err
	}
	switch deadline, how, err := o.deadline(v.now, r.command.name); {
	case !v.exists() && (err != nil || deadline > v.now): // a time in the past deletes a key that may exist on an unreachable member
	case err != nil:
		return err
	case how != expiryKept:
		v.expire(deadline, how)
	case o.ttl == "persist":
		v.persist()
	}
	return nil
}

// count returns INCR, DECR, INCRBY or DECRBY.
func count(sign int64) keyCommand {
	return func(r *request, v *value) error {
		by, ok := int64(1), true
		if len(r.args) > 1 {
			by, ok = protocol.ParseInt(r.args[1])
		}
		switch {
		case !ok:
			return protocol.ErrNotInt
		case sign < 0 && by == math.MinInt64:
			return protocol.Error("ERR decrement would overflow")
		}
		sum, err := addTo(v.text, v.exists(), sign*by, protocol.ErrNotInt)
		if err = cmp.Or(v.must(typeString), err); err != nil {
			return err
		}
		v.setString(strconv.AppendInt(nil, sum, 10))
		r.reply.Int(sum)
		return nil
	}
}

func countFloat(r *request, v *value) error {
	by, ok := protocol.ParseLongDouble(r.args[1])
	if !ok {
		return protocol.ErrNotFloat
	}
	sum, err := addFloatTo(v.text, v.exists(), by, protocol.ErrNotFloat)
	if err != nil {
		return err
	}
	v.setString(sum)
	r.reply.Bulk(sum)
	return nil
}

// addTo adds to a number in decimal, or to 0 if there was none. notInt is the error for other text.
func addTo(text []byte, had bool, by int64, notInt error) (int64, error) {
	n, ok := int64(0), true
	if had {
		n, ok = protocol.ParseInt(text)
	}
	if !ok {
		return 0, notInt
	}
	if by > 0 && n > math.MaxInt64-by || by < 0 && n < math.MinInt64-by {
		return 0, protocol.Error("ERR increment or decrement would overflow")
	}
	return n + by, nil
}

// addFloatTo is addTo for long doubles. It returns the sum as Redis prints it.
func addFloatTo(text []byte, had bool, by *big.Float, notFloat error) ([]byte, error) {
	const errInfinite protocol.Error = "ERR increment would produce NaN or Infinity"
	if !had {
		text = []byte("0")
	}
	sum, ok := protocol.ParseLongDouble(text)
	switch {
	case !ok:
		return nil, notFloat
	case sum.IsInf() || by.IsInf() || sum.Add(sum, by).MantExp(nil) > protocol.LongDoubleExpMax:
		return nil, errInfinite
	}
	printed := strings.TrimSuffix(strings.TrimRight(sum.Text('f', 17), "0"), ".")
	if printed == "-0" {
		printed = "0"
	}
	return []byte(printed), nil
}
