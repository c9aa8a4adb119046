package redis

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// The commands that find the elements of a list by their text.

// listSearch says which of the matching elements a command wants.
type listSearch struct {
	from     listEnd
	skip     int64 // skip is the number of matches to pass over.
	count    int64 // count limits the results, unless it is 0.
	compared int64 // compared limits the elements that are looked at, unless it is 0.
}

// search returns the indexes of the elements that equal a text.
func (v *value) search(text []byte, s listSearch) (indexes []int) {
	for distance := range int(min(int64(len(v.ranking())), cmp.Or(s.compared, math.MaxInt64))) {
		index := v.indexFrom(s.from, distance)
		if !bytes.Equal(v.element(index), text) {
			continue
		}
		if s.skip > 0 {
			s.skip--
		} else if indexes = append(indexes, index); int64(len(indexes)) == s.count {
			break
		}
	}
	return indexes
}

// endAndAmount splits a number whose sign says where a search begins.
func endAndAmount(n int64) (listEnd, int64) {
	if n < 0 {
		return listTail, -max(n, -math.MaxInt64)
	}
	return listHead, n
}

// insertElement is LINSERT.
func insertElement(r *request, v *value) error {
	offset := slices.Index([]string{"before", "after"}, protocol.Lower(r.args[1]))
	if offset < 0 {
		return protocol.ErrSyntax
	}
	if err := v.must(typeList); err != nil {
		return err
	}
	if pivot := v.search(r.args[2], listSearch{from: listHead, count: 1}); len(pivot) > 0 {
		v.insert(pivot[0]+offset, r.args[3])
	} else if v.exists() {
		r.reply.Int(-1)
		return nil
	}
	return countFields(r, v)
}

// removeElements is LREM.
func removeElements(r *request, v *value) error {
	n, ok := protocol.ParseInt(r.args[1])
	if !ok {
		return protocol.ErrNotInt
	}
	if err := v.must(typeList); err != nil {
		return err
	}
	from, count := endAndAmount(n)
	var names [][]byte
	for _, index := range v.search(r.args[2], listSearch{from: from, count: count}) {
		names = append(names, []byte(v.ranking()[index].member))
	}
	r.reply.Int(v.deleteFields(names))
	return nil
}

// locateElements is LPOS.
func locateElements(r *request, v *value) error {
	s, hasCount, err := parseListSearch(r.args[2:])
	if err := cmp.Or(err, v.must(typeList)); err != nil {
		return err
	}
	indexes := v.search(r.args[1], s)
	if hasCount {
		r.reply.Array(len(indexes))
	} else if len(indexes) == 0 {
		r.reply.Null()
	}
	for _, index := range indexes {
		r.reply.Int(int64(index))
	}
	return nil
}

const errRankZero protocol.Error = "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
	"or use negative to start from the end of the list"

// parseListSearch parses the options of LPOS.
func parseListSearch(words [][]byte) (s listSearch, hasCount bool, err error) {
	s = listSearch{from: listHead, count: 1}
	for option := range slices.Chunk(words, 2) {
		if len(option) < 2 {
			return s, false, protocol.ErrSyntax
		}
		n, ok := protocol.ParseInt(option[1])
		switch protocol.Lower(option[0]) {
		case "rank":
			if !ok {
				return s, false, protocol.ErrNotInt
			}
			if n == 0 {
				return s, false, errRankZero
			}
			s.from, n = endAndAmount(n)
			s.skip = n - 1
		case "count":
			if !ok || n < 0 {
				return s, false, protocol.Error("ERR COUNT can't be negative")
			}
			s.count, hasCount = n, true
		case "maxlen":
			if !ok || n < 0 {
				return s, false, protocol.Error("ERR MAXLEN can't be negative")
			}
			s.compared = n
		default:
			return s, false, protocol.ErrSyntax
		}
	}
	return s, hasCount, nil
}
