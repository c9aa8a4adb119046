// Package collection is the storage format of the hashes, sets, sorted sets and lists of the Redis API: which attributes of a session hold
// their fields. A member of a set is a field without a value, and one of a sorted set has its score as the value.
//
// A field is an attribute of its own, so that a healed network partition merges it by itself. A field that cannot be one lies in a
// bucket: the session has no room for more names, or the name is empty, too long or reserved. A bucket is an attribute that holds the
// fields whose names have the same checksum, so a change costs a 256th of the collection. A merge takes the later version of a bucket
// whole, and so loses the other side's changes to any of its fields.
//
// Each type has its own attribute names, and nothing else marks the type. So a merge cannot turn the fields of one type into those of
// another, nor leave a type without fields. Only lists share their names, with sorted sets, and differ in their values.
//
// The package does no I/O and knows no commands.
package collection
