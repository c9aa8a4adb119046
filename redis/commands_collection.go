package redis

import (
	"math"
	"strconv"

	"github.com/sessnode/sessnode/internal/session/collection"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// The commands that hashes, sets and sorted sets have in common.

// countQuery is command.query for countFields.
func countQuery([][]byte) *collection.Query { return &collection.Query{} }

// countFields is HLEN, SCARD, ZCARD and LLEN.
func countFields(r *request, v *value) error {
	r.reply.Int(int64(v.fieldCount()))
	return nil
}

// hasField is HEXISTS and SISMEMBER.
func hasField(r *request, v *value) error {
	_, ok := v.field(string(r.args[1]))
	r.reply.Bool(ok)
	return nil
}

// deleteFields is HDEL, SREM and ZREM.
func deleteFields(r *request, v *value) error {
	r.reply.Int(v.deleteFields(r.args[1:]))
	return nil
}

// scanFields returns HSCAN, SSCAN or ZSCAN.
func scanFields(kind string) keyCommand {
	return func(r *request, v *value) error {
		cursor, ok := protocol.ParseCursor(string(r.args[1]))
		if !ok {
			return protocol.Error("ERR invalid cursor")
		}
		if err := v.must(kind); err != nil {
			return err
		}
		var filter keyList
		var count int64
		if v.exists() { // Redis ignores the options otherwise
			var err error
			if count, err = filter.parseOptions(r.args[2:]); filter.kind != nil {
				return protocol.ErrSyntax
			} else if err != nil {
				return err
			}
		}
		asked := pageOf(cursor, count)
		first, end, next := int(asked.Start), v.pageEnd(asked), 0
		if end < collection.Buckets {
			next = fieldCursorBase + end
		}
		var page []string
		for name, text := range v.fields() {
			switch bucket := collection.BucketOf(name); {
			case bucket < first || bucket >= end || !filter.matches(name):
			case kind == typeHash:
				page = append(page, name, string(text))
			case kind == typeSortedSet:
				page = append(page, name, protocol.FormatDouble(collection.Score(text)))
			default:
				page = append(page, name)
			}
		}
		r.reply.Array(2)
		r.reply.Text(strconv.Itoa(next))
		r.reply.Texts(page)
		return nil
	}
}

const (
	// fieldPageLeast replaces a smaller COUNT, because each page takes a round trip to the key's primary.
	fieldPageLeast = 1000
	// fieldCursorBase plus the number of a bucket is a cursor. Any other cursor starts from the beginning, as in Redis for a small key.
	fieldCursorBase = 1 << 20
)

// pageOf returns the page that a cursor and a COUNT ask for. A page keeps to count unless a single bucket has more, because scripts pass it
// to unpack, which takes 8,000 values.
func pageOf(cursor uint64, count int64) collection.Page {
	page := collection.Page{FieldsMax: uint32(min(max(count, fieldPageLeast), math.MaxUint32))}
	if cursor >= fieldCursorBase && cursor < fieldCursorBase+collection.Buckets {
		page.Start = uint8(cursor - fieldCursorBase)
	}
	return page
}

// pageQuery is command.query for HSCAN, SSCAN and ZSCAN. The command itself reports wrong arguments.
func pageQuery(args [][]byte) *collection.Query {
	cursor, _ := protocol.ParseCursor(string(args[1]))
	count, _ := new(keyList).parseOptions(args[2:])
	return &collection.Query{Page: pageOf(cursor, count)}
}

// pageEnd returns the first bucket after a page.
func (v *value) pageEnd(page collection.Page) int {
	var sizes [collection.Buckets]int
	for name := range v.fields() {
		sizes[collection.BucketOf(name)]++
	}
	end := page.End(&sizes)
	if v.survey != nil && !v.cleared { // The later buckets were not loaded.
		return min(end, v.survey.PageEnd)
	}
	return end
}

// parsePopCount parses the arguments of SPOP, ZPOPMIN and ZPOPMAX.
func parsePopCount(args [][]byte) (count int64, err error) {
	switch {
	case len(args) == 1:
		return 1, nil
	case len(args) > 2:
		return 0, protocol.ErrSyntax
	}
	count, ok := protocol.ParseInt(args[1])
	if !ok || count < 0 {
		return 0, protocol.Error("ERR value is out of range, must be positive")
	}
	return count, nil
}
