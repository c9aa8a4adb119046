package replica

import "testing"

func TestRecordsWithOneHash(t *testing.T) {
	a, b := key("a"), key("b")
	named := func(k Key) *record { return &record{packed: pack(&Session{Key: k}), heapIndex: notNumbered} }
	ra, rb := named(a), named(b)
	records := records{table: &recordTable{}}
	records.index.Add(hashKey(b), records.table.add(ra)) // as if both had it
	records.put(b, rb)
	if got := records.find(b); got != rb || records.len() != 2 || len(records.sorted()) != 2 {
		t.Errorf("found %v among %d records", got, records.len())
	}
	records.index.Remove(hashKey(b), records.table.number(ra))
	if got := records.find(b); got != rb {
		t.Errorf("found %v after the other was removed", got)
	}
	records.remove(rb)
	if got := records.find(b); got != nil || records.len() != 0 {
		t.Errorf("found %v after it was removed", got)
	}
}

// hold returns an equal key, however long it is.
func TestKeyRoom(t *testing.T) {
	text := func(n int) string { return string(make([]byte, n)) }
	for _, k := range []Key{{"a", "b"}, {"", ""}, {"shop", text(42)}, {"shop", text(43)}, {text(46), ""}, {text(64), text(128)}} {
		var room keyRoom
		if got := room.hold(k); got != k {
			t.Errorf("%q became %q", k, got)
		}
		if got, ok := room.key(); ok != (len(k.App)+len(k.ID) <= 46 && k != Key{}) || ok && got != k {
			t.Errorf("%q is held as %q, %v", k, got, ok)
		}
	}
}
