package collection

import "sort"

// scansMax is how many lookups an Index answers by scanning, so that commands with few fields allocate nothing.
const scansMax = 64

// Index finds fields in the buckets of one version of a key. Without it, a command that names many members of a large set would scan a
// bucket for each of them. The zero value is ready to use.
type Index struct {
	scans int
	// offsets has the position of each field in the buckets that were searched.
	offsets *[Buckets][]uint32
}

// Find returns the value of a field. bucket is the field's bucket, or empty if that is missing or not loaded.
func (x *Index) Find(bucket []byte, field string) (text []byte, ok bool) {
	if len(bucket) == 0 {
		return nil, false
	}
	if x.scans < scansMax {
		x.scans++
	} else {
		bucket = x.narrow(bucket, field)
	}
	for name, text := range InBucket(bucket) {
		if string(name) == field {
			return text, true
		}
	}
	return nil, false
}

// narrow returns the only entry of a bucket that can be the field, or nil.
func (x *Index) narrow(bucket []byte, field string) []byte {
	if x.offsets == nil {
		x.offsets = new([Buckets][]uint32)
	}
	number := BucketOf(field)
	if x.offsets[number] == nil {
		for rest := bucket; len(rest) > 0; _, _, rest = cutEntry(rest) {
			x.offsets[number] = append(x.offsets[number], uint32(len(bucket)-len(rest)))
		}
	}
	offsets := x.offsets[number]
	i := sort.Search(len(offsets), func(i int) bool {
		name, _, _ := cutEntry(bucket[offsets[i]:])
		return string(name) >= field
	})
	if i == len(offsets) {
		return nil
	}
	_, _, rest := cutEntry(bucket[offsets[i]:])
	return bucket[offsets[i] : len(bucket)-len(rest)]
}
