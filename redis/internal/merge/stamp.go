package merge

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"

	"github.com/sessnode/sessnode/redis/internal/userpath"
)

// A stamp is stampPrefix and the following in Base64 for URLs, which no format escapes:
//
//	key, read, text, user   a hash each
//	hasEntries              one byte
//	generation              a varint
//	name, value             a hash each, for every entry
const (
	// stampName has no leading underscore, because koa-session does not save such entries.
	stampName   = "sessnode"
	stampPrefix = "v1."

	stampHashes = 4
	pairBytes   = 2 * hashBytes
)

var stampNameBytes = []byte(stampName)

// stampHeader describes a read.
type stampHeader struct {
	key        hash
	generation uint64
	read       hash // read is the random id of the read.
	text       hash // text is the hash of the whole stored value.
	user       hash
	hasEntries bool // hasEntries is false if the value could not be merged.
}

// stamp is what a request has read.
type stamp struct {
	stampHeader
	entries []byte // entries has the hashes of each entry's name and value.
}

// encodeStamp returns the stamp for the entries, apart from the one at an index. It is valid until the workspace is released.
func (w *workspace) encodeStamp(h stampHeader, entries []userpath.Entry, skipped int) []byte {
	b := w.stampBytes[:0]
	for _, field := range [stampHashes]hash{h.key, h.read, h.text, h.user} {
		b = appendHash(b, field)
	}
	if h.hasEntries {
		b = append(b, 1)
	} else {
		b = append(b, 0)
		entries = nil
	}
	b = binary.AppendUvarint(b, h.generation)
	for i := range entries {
		if i != skipped {
			b = appendHash(b, nameOf(&entries[i]))
			b = appendHash(b, hashOf(entries[i].Value))
		}
	}
	w.stampBytes = b
	w.stampText = base64.RawURLEncoding.AppendEncode(append(w.stampText[:0], stampPrefix...), b)
	return w.stampText
}

// decodeStamp is the inverse of encodeStamp.
func (w *workspace) decodeStamp(text []byte) (s stamp, ok bool) {
	const fixedBytes = stampHashes*hashBytes + 1
	b, err := base64.RawURLEncoding.AppendDecode(w.stampBytes[:0], bytes.TrimPrefix(text, []byte(stampPrefix)))
	w.stampBytes = b
	if err != nil || len(b) < fixedBytes {
		return stamp{}, false
	}
	generation, n := binary.Uvarint(b[fixedBytes:])
	if n <= 0 {
		return stamp{}, false
	}
	s.stampHeader = stampHeader{
		key: hashAt(b, 0), read: hashAt(b, 1), text: hashAt(b, 2), user: hashAt(b, 3),
		hasEntries: b[fixedBytes-1] == 1, generation: generation,
	}
	s.entries = b[fixedBytes+n:]
	return s, s.read != none && len(s.entries)%pairBytes == 0 && len(s.entries)/pairBytes <= userpath.EntriesMax
}
