package replica

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/sessnode/sessnode/internal/model"
)

// endedSession returns a session that was ended by a logout.
func endedSession(app, id string, n uint64, until int64) *Session {
	stamp := Stamp{Clock: n, Boot: Boot(1 + n%3)}
	v := &Session{Key: Key{App: app, ID: id}, Stamp: stamp, Touched: stamp, Ending: 1 + Ending(n%2), Until: until}
	return endedBy(v, 1+Reason(n%5), testWall+int64(n)*1000)
}

// randomID returns a generated id, or any text.
func randomID(rng *rand.Rand) string {
	if rng.IntN(2) == 0 {
		return fmt.Sprint("id-", rng.IntN(50))
	}
	b := make([]byte, 64)
	for i := range b {
		b[i] = byte(rng.IntN(4)) // so that some are the same
	}
	id, err := NewID(bytesReader(b))
	if err != nil {
		panic(err)
	}
	return id
}

type bytesReader []byte

func (r bytesReader) Read(b []byte) (int, error) { return copy(b, r), nil }

// The set contains the tombstones that were added, without those removed or expired since.
func TestTombstonesAreAMap(t *testing.T) {
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 1))
		var tombs tombstones
		plain, wall := map[Key]*Session{}, int64(testWall)/minuteMillis*minuteMillis
		for n := range uint64(3000) {
			wall += rng.Int64N(minuteMillis)
			v := endedSession([]string{"shop", "blog"}[rng.IntN(2)], randomID(rng), n, roundUpToMinute(wall+rng.Int64N(100*minuteMillis)))
			switch known := plain[v.Key]; {
			case known == nil && tombs.add(v):
				plain[v.Key] = v
			case known == nil:
				t.Fatalf("seed %d: %+v cannot be buried", seed, v)
			case rng.IntN(3) == 0:
				if !tombs.remove(v.Key) {
					t.Fatalf("seed %d: %v is not there to be exhumed", seed, v.Key)
				}
				delete(plain, v.Key)
			default:
				if got, _, _ := tombs.find(v.Key); !reflect.DeepEqual(got, known) {
					t.Fatalf("seed %d: found %+v, want %+v", seed, got, known)
				}
			}
			if tombs.dueAt(wall) <= wall {
				tombs.sweep(wall, func(*tombstone) bool { return true })
				for k, v := range plain {
					if v.Until <= wall {
						delete(plain, k)
					}
				}
			}
		}
		cut, want := wall+10*minuteMillis, uint64(0)
		for _, v := range plain {
			if v.Until > cut {
				want ^= model.Fingerprint(v)
			}
		}
		if got := tombs.digest(cut).sum; got != want {
			t.Errorf("seed %d: the digest is %x, want %x", seed, got, want)
		}
		if got := testing.AllocsPerRun(1, func() { tombs.digest(0) }); got > 0 {
			t.Errorf("seed %d: %v allocations for a digest of tombstones that have not expired", seed, got)
		}
		var got []Key
		for v := range tombs.all() {
			got = append(got, v.Key)
		}
		if len(got) != len(plain) || slices.ContainsFunc(got, func(k Key) bool { return plain[k] == nil }) {
			t.Errorf("seed %d: %d tombstones, want %d", seed, len(got), len(plain))
		}
		slices.SortFunc(got, model.CompareKeys)
		if len(slices.Compact(got)) != len(plain) {
			t.Errorf("seed %d: a session is buried twice", seed)
		}
	}
}

// An ended session that a tombstone cannot represent stays a record.
func TestOtherEndingsStayRecords(t *testing.T) {
	until := roundUpToMinute(testWall)
	for name, change := range map[string]func(*Session){
		"lives":                func(v *Session) { v.Ending = Alive },
		"was touched later":    func(v *Session) { v.Touched.Clock++ },
		"ends between minutes": func(v *Session) { v.Until++ },
		"has a long id":        func(v *Session) { v.Key.ID = "an id of more than twenty bytes" },
		"has attributes":       func(v *Session) { v.Attrs = []*Attr{{Name: "a"}} },
	} {
		var tombs tombstones
		v := endedSession("shop", "s", 1, until)
		if change(v); tombs.add(v) || tombs.len() != 0 {
			t.Errorf("a session that %s was buried", name)
		}
	}
}

// A logged-out session that is not in use takes no more than its tombstone, and still cannot be brought back.
func TestLogoutsAreCheap(t *testing.T) {
	const count = 20_000
	r := newRig(t, 1, func(c *Config) { c.Limits.RequestsMax = 10 * count })
	for i := range count {
		id := fmt.Sprint(i)
		r.must(&Commit{Key: key(id), Create: true, Lifetime: 30 * 24 * time.Hour})
		r.must(destroy(id))
	}
	r.pass(5 * time.Second)
	for b, s := range r.nodes {
		if records, _ := s.Memory(); records > count*tombBytes*11/10 {
			t.Errorf("boot %v: %d bytes for each of %d logouts, want %d", b, records/count, count, tombBytes)
		}
		if got := s.tombstones.sizeBytes(); got > count*tombBytes*12/10 {
			t.Errorf("boot %v: %d bytes of room for each, want little more than %d", b, got/count, tombBytes)
		}
	}
	for _, id := range []string{"0", "777", fmt.Sprint(count - 1)} {
		r.wantStatus(r.send(create(id)), StatusDestroyed)
		r.wantStatus(r.read(&Load{Key: key(id)}), StatusDestroyed)
	}
}
