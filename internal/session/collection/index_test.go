package collection

import (
	"strconv"
	"strings"
	"testing"
)

func TestIndexAgreesWithAMap(t *testing.T) {
	const count = 20_000
	fields := map[string][]byte{"": {}}
	for i := 0; i < count; i += 2 {
		fields[strconv.Itoa(i)] = []byte(strings.Repeat("v", i%200))
	}
	var buckets [Buckets][]byte
	for name := range fields {
		buckets[BucketOf(name)] = EditedBucket(buckets[BucketOf(name)], []string{name}, fields)
	}
	var index Index
	check := func(name string) {
		if _, ok := index.Find(nil, name); ok {
			t.Fatalf("found %q in a bucket that is not loaded", name)
		}
		got, ok := index.Find(buckets[BucketOf(name)], name)
		if want, exists := fields[name]; ok != exists || string(got) != string(want) {
			t.Fatalf("Find(%q) = %q, %t, want %q, %t", name, got, ok, want, exists)
		}
	}
	for i := range count {
		check(strconv.Itoa(i))
	}
	check("")

	// A scan would end at the damaged first entry, which a binary search for a late one does not visit.
	copy(buckets[BucketOf("9998")], "\xff\xff\xff\x7f")
	check("9998")
}
