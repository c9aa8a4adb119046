package redis

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/sessnode/sessnode/redis/internal/datatype"
	"github.com/sessnode/sessnode/redis/internal/keyspace"
	"github.com/sessnode/sessnode/redis/internal/parallel"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// Package datatype has the commands on one key. Those below use several, each with a step of its own.

var multiKeyCommands = []command{
	countingKeys("del", (*datatype.Value).Remove),
	countingKeys("unlink", (*datatype.Value).Remove),
	countingKeys("exists", (*datatype.Value).Exists),
	countingKeys("touch", (*datatype.Value).Exists),
	onOneKeyOr("mget", command{key: keyIfAlone(1), run: getSeveral}),
	onOneKeyOr("mset", command{key: keyIfAlone(2), run: setSeveral}),
	onOneKeyOr("msetnx", command{key: keyIfAlone(2), atomic: true, run: setSeveralNew}),
	{name: "rename", arity: 3, access: datatype.Writes, run: rename},
	{name: "renamenx", arity: 3, access: datatype.Writes, atomic: true, run: renameInWorkspace},
	{name: "smove", arity: 4, access: datatype.Writes, atomic: true, run: moveMember},
	{name: "sunion", arity: -2, access: datatype.Reads, run: listCombined(union)},
	{name: "sinter", arity: -2, access: datatype.Reads, run: listCombined(intersection)},
	{name: "sdiff", arity: -2, access: datatype.Reads, run: listCombined(subtraction)},
	{name: "sunionstore", arity: -3, access: datatype.Writes, atomic: true, run: storeCombined(union)},
	{name: "sinterstore", arity: -3, access: datatype.Writes, atomic: true, run: storeCombined(intersection)},
	{name: "sdiffstore", arity: -3, access: datatype.Writes, atomic: true, run: storeCombined(subtraction)},
	{name: "lmove", arity: 5, access: datatype.Reads | datatype.Writes, atomic: true, run: moveElement},
	{name: "rpoplpush", arity: 3, access: datatype.Reads | datatype.Writes, atomic: true, run: moveElement},
	{name: "lmpop", arity: -4, access: datatype.Reads | datatype.Writes, atomic: true, run: popFromFirstList},
}

// keyIfAlone returns command.key for a command that takes any number of keys, with count arguments per key.
func keyIfAlone(count int) func(args [][]byte) ([]byte, bool) {
	return func(args [][]byte) ([]byte, bool) { return args[0], len(args) == count }
}

// countingKeys returns a command that visits any number of keys, and replies with the number for which counts is true.
func countingKeys(name string, counts func(v *datatype.Value) bool) command {
	c := onOneKeyOr(name, command{key: keyIfAlone(1)})
	c.run = func(ctx context.Context, r *request) error {
		var total atomic.Int64
		err := r.eachKey(len(r.Args), func(i int) error {
			counted := false
			err := r.do(ctx, r.Args[i], &keyspace.Step{By: &r.Caller, Access: c.access, Partial: true, Apply: func(v *datatype.Value) { counted = counts(v) }})
			if err == nil && counted {
				total.Add(1)
			}
			return err
		})
		if err != nil && c.access == datatype.Writes {
			return protocol.Partly(err, int(total.Load()), len(r.Args))
		} else if err != nil {
			return err
		}
		r.Reply.Int(total.Load())
		return nil
	}
	return c
}

// getSeveral is MGET. It streams its reply between keys.
func getSeveral(ctx context.Context, r *request) error {
	r.Reply.Array(len(r.Args))
	for rest, count := r.Args, 1; len(rest) > 0; {
		keys := rest[:min(count, len(rest))]
		rest, count = rest[len(keys):], min(8*count, parallel.Max)
		texts, isString := make([][]byte, len(keys)), make([]bool, len(keys))
		err := r.eachKey(len(keys), func(i int) error {
			err := r.do(ctx, keys[i], &keyspace.Step{By: &r.Caller, Access: datatype.Reads, Apply: func(v *datatype.Value) { texts[i], isString[i] = v.Text, v.Kind == datatype.String }})
			r.keep(len(texts[i]))
			return err
		})
		for i := 0; i < len(keys) && err == nil; i++ {
			r.Reply.ValueOrNull(texts[i], isString[i])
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

// setSeveral is MSET.
func setSeveral(ctx context.Context, r *request) error {
	if len(r.Args)%2 != 0 {
		return protocol.WrongArity("mset")
	}
	r.Reply.OK()
	return r.setPairs(ctx)
}

// setSeveralNew is MSETNX.
func setSeveralNew(ctx context.Context, r *request) error {
	if len(r.Args)%2 != 0 {
		return protocol.WrongArity("msetnx")
	}
	for pair := range slices.Chunk(r.Args, 2) {
		exists := false
		if err := r.do(ctx, pair[0], &keyspace.Step{By: &r.Caller, Access: datatype.Peeks, Partial: true, Apply: func(v *datatype.Value) { exists = v.Exists() }}); err != nil || exists {
			r.Reply.Int(0)
			return err
		}
	}
	r.Reply.Int(1)
	return r.setPairs(ctx)
}

// setPairs sets the keys, the largest first: if one is over the size limit, none changes.
func (r *request) setPairs(ctx context.Context) error {
	var pairs [][][]byte
	seen := map[string]bool{}
	for i := len(r.Args) - 2; i >= 0; i -= 2 { // If a key comes twice, its last value counts.
		if key := string(r.Args[i]); !seen[key] {
			seen[key], pairs = true, append(pairs, r.Args[i:i+2])
		}
	}
	sizeOf := func(pair [][]byte) int { return r.name(pair[0]).AttrKeyBytes() + len(pair[1]) }
	slices.SortStableFunc(pairs, func(a, b [][]byte) int { return cmp.Compare(sizeOf(b), sizeOf(a)) })
	var done atomic.Int64
	err := r.eachKey(len(pairs), func(i int) error {
		err := r.do(ctx, pairs[i][0], &keyspace.Step{By: &r.Caller, Access: datatype.Writes, Partial: true, Apply: func(v *datatype.Value) {
			v.SetString(pairs[i][1])
			v.Persist()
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

// eachKey calls visit for the index of each of a command's keys, until one fails. The first call ends before any other begins. If the
// outcome of any call is unknown, so is that of the command.
func (r *request) eachKey(count int, visit func(i int) error) error {
	inOrder := count
	if r.space == nil && count > parallel.Few {
		inOrder = 1
	}
	for i := range inOrder {
		if err := visit(i); err != nil {
			return err
		}
	}
	if inOrder == count {
		return nil
	}
	var isUnknown atomic.Bool
	err := parallel.Do(count-inOrder, func(i int) error {
		err := visit(inOrder + i)
		if _, ok := errors.AsType[protocol.UnknownOutcome](err); ok {
			isUnknown.Store(true)
		}
		return err
	})
	if isUnknown.Load() {
		return protocol.UnknownOutcome{Cause: err}
	}
	return err
}
