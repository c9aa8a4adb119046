package collection

import (
	"bytes"
	"testing"
)

// FuzzBucket reads any bytes as a bucket. A field that is set in one can be read again.
func FuzzBucket(f *testing.F) {
	for _, seed := range []string{"", "\x01a\x011\x01c\x00", "\x01a", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", "\x01c\x00\x01a\x00"} {
		f.Add([]byte(seed), "b", []byte("value"))
	}
	f.Fuzz(func(t *testing.T, bucket []byte, name string, value []byte) {
		edited := EditedBucket(bucket, []string{name}, map[string][]byte{name: append([]byte{}, value...)})
		for other, got := range InBucket(edited) {
			if string(other) == name && bytes.Equal(got, value) {
				return
			}
		}
		t.Errorf("%q lacks the field %q", edited, name)
	})
}
