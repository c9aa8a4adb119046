package collection

import (
	"encoding/binary"
	"iter"
	"slices"
)

// A bucket is a sequence of names and values in turn, each after its length as a uvarint, in the order of the names.

// InBucket yields the fields of a bucket.
func InBucket(bucket []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, text []byte) bool) {
		for rest := bucket; len(rest) > 0; {
			var name, text []byte
			name, text, rest = cutEntry(rest)
			if name == nil || !yield(name, text) {
				return
			}
		}
	}
}

// cutEntry splits the first field from a bucket. All results are nil if it is malformed, which only a program that commits reserved
// attributes itself can cause.
func cutEntry(bucket []byte) (name, text, rest []byte) {
	var pair [2][]byte
	for i := range pair {
		size, n := binary.Uvarint(bucket)
		if n <= 0 || size > uint64(len(bucket)-n) {
			return nil, nil, nil
		}
		pair[i], bucket = bucket[n:n+int(size)], bucket[n+int(size):]
	}
	return pair[0], pair[1], bucket
}

// EditedBucket returns a bucket with the named fields set to their values in edits, or deleted where those are nil.
func EditedBucket(bucket []byte, names []string, edits map[string][]byte) []byte {
	slices.Sort(names)
	next := make([]byte, 0, len(bucket))
	add := func(name, text []byte) {
		if text != nil {
			next = append(binary.AppendUvarint(next, uint64(len(name))), name...)
			next = append(binary.AppendUvarint(next, uint64(len(text))), text...)
		}
	}
	for name, text := range InBucket(bucket) {
		for ; len(names) > 0 && names[0] <= string(name); names = names[1:] {
			add([]byte(names[0]), edits[names[0]])
			if names[0] == string(name) {
				text = nil
			}
		}
		add(name, text)
	}
	for _, name := range names {
		add([]byte(name), edits[name])
	}
	return next
}
