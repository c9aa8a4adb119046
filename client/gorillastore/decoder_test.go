package gorillastore

import (
	"bytes"
	"encoding/gob"
	"reflect"
	"strings"
	"testing"
)

// encodeElsewhere encodes an entry with another definition of its type, as another process may.
func encodeElsewhere(t *testing.T, value any) []byte {
	type entry struct{ Key, Value any }
	var b bytes.Buffer
	if err := gob.NewEncoder(&b).Encode(entry{"key", value}); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func encodeHere(t *testing.T, value any) []byte {
	data, err := encode("key", value)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// A reused decoder answers as a new one does, whatever it has read before, and what it reads later leaves the answer alone.
func TestReusedDecoderEqualsANewOne(t *testing.T) {
	var intact, others [][]byte
	for _, value := range []any{
		nil, "", "x", -7, 1.5, true, []byte("ab"), []string{"a"}, []any{"flash", map[string]int{"a": 1}}, when{},
		strings.Repeat("y", 200), strings.Repeat("y", 5000), strings.Repeat("y", 70_000),
	} {
		data := encodeHere(t, value)
		intact = append(intact, data, encodeElsewhere(t, value))
		others = append(others, data, data[:1], data[:len(data)/2], data[:len(data)-1], bytes.Replace(data, []byte("string"), []byte("strung"), 1))
	}
	for _, other := range others {
		wantErr := gob.NewDecoder(bytes.NewReader(other)).Decode(&entry{})
		for _, data := range intact {
			var got, want entry
			if err := gob.NewDecoder(bytes.NewReader(data)).Decode(&want); err != nil {
				t.Fatal(err)
			}
			err := decodeEntry(data, &got)
			if gotErr := decodeEntry(other, &entry{}); (gotErr == nil) != (wantErr == nil) {
				t.Fatalf("got %v, want %v", gotErr, wantErr)
			}
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("got %.80v and %v, want %.80v", got, err, want)
			}
		}
	}
}

func TestDecodersAreReused(t *testing.T) {
	stored := [][]byte{encodeHere(t, "value"), encodeElsewhere(t, 7)}
	allocations := func(decode func([]byte, *entry) error) float64 {
		return testing.AllocsPerRun(500, func() {
			for _, data := range stored {
				if err := decode(data, &entry{}); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
	withNew := allocations(func(data []byte, e *entry) error { return gob.NewDecoder(bytes.NewReader(data)).Decode(e) })
	if got := allocations(decodeEntry); got > 0.75*withNew { // Under the race detector, a pool drops a quarter of its values.
		t.Errorf("two values take %v allocations, and %v with new decoders", got, withNew)
	}
}
