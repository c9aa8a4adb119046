package redis

import (
	"strconv"

	"github.com/sessnode/sessnode/internal/collection"
)

// The commands that hashes, sets and sorted sets have in common.

// countFields is HLEN, SCARD and ZCARD.
func countFields(r *request, v *value) error {
	r.reply.int(int64(v.fieldCount()))
	return nil
}

// hasField is HEXISTS and SISMEMBER.
func hasField(r *request, v *value) error {
	_, ok := v.field(string(r.args[1]))
	r.reply.bool(ok)
	return nil
}

// deleteFields is HDEL, SREM and ZREM.
func deleteFields(r *request, v *value) error {
	r.reply.int(v.deleteFields(r.args[1:]))
	return nil
}

// scanFields returns HSCAN, SSCAN or ZSCAN.
func scanFields(kind string) keyCommand {
	return func(r *request, v *value) error {
		cursor, ok := parseCursor(string(r.args[1]))
		if !ok {
			return replyError("ERR invalid cursor")
		}
		if err := v.must(kind); err != nil {
			return err
		}
		var filter keyList
		var count int64
		if v.exists() { // Redis ignores the options otherwise
			var err error
			if count, err = filter.parseOptions(r.args[2:]); filter.kind != nil {
				return errSyntax
			} else if err != nil {
				return err
			}
		}
		first, end, next := v.pageAt(cursor, count)
		var page []string
		for name, text := range v.fields() {
			switch bucket := collection.BucketOf(name); {
			case bucket < first || bucket >= end || !filter.matches(name):
			case kind == typeHash:
				page = append(page, name, string(text))
			case kind == typeSortedSet:
				page = append(page, name, formatDouble(collection.Score(text)))
			default:
				page = append(page, name)
			}
		}
		r.reply.array(2)
		r.reply.text(strconv.Itoa(next))
		r.reply.texts(page)
		return nil
	}
}

const (
	// fieldPageLeast replaces a smaller COUNT, because each page loads the whole key.
	fieldPageLeast = 1000
	// fieldCursorBase plus the number of a bucket is a cursor. Any other cursor starts from the beginning, as in Redis for a small key.
	fieldCursorBase = 1 << 20
)

// pageAt returns the buckets [first, end) whose fields make up a page, and the next cursor. A page keeps to count unless a single bucket has
// more, because scripts pass it to unpack, which takes 8,000 values.
func (v *value) pageAt(cursor uint64, count int64) (first, end, next int) {
	if cursor >= fieldCursorBase && cursor < fieldCursorBase+collection.Buckets {
		first = int(cursor - fieldCursorBase)
	}
	var sizes [collection.Buckets]int64
	for name := range v.fields() {
		sizes[collection.BucketOf(name)]++
	}
	room := max(count, fieldPageLeast)
	for end = first; end < len(sizes); end++ {
		if room -= sizes[end]; room < 0 && end > first {
			return first, end, fieldCursorBase + end
		}
	}
	return first, end, 0
}

// parsePopCount parses the arguments of SPOP, ZPOPMIN and ZPOPMAX.
func parsePopCount(args [][]byte) (count int64, err error) {
	switch {
	case len(args) == 1:
		return 1, nil
	case len(args) > 2:
		return 0, errSyntax
	}
	count, ok := parseInt(args[1])
	if !ok || count < 0 {
		return 0, replyError("ERR value is out of range, must be positive")
	}
	return count, nil
}
