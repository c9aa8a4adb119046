package replica

import (
	"encoding/base64"
	"fmt"
	"io"

	"github.com/cespare/xxhash/v2"

	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/internal/redact"
)

// Limits on the parts of a [Key], in bytes.
const (
	IDLenMax  = model.IDLenMax
	AppLenMax = model.AppLenMax
)

// NewID makes an id with a random tag from random, which must be crypto/rand's reader outside tests.
func NewID(random io.Reader) (string, error) {
	var b [model.TagLen * 6 / 8 * 2]byte
	if _, err := io.ReadFull(random, b[:]); err != nil {
		return "", fmt.Errorf("make a session id: %w", err)
	}
	return NewTaggedID(random, base64.RawURLEncoding.EncodeToString(b[:])[:model.TagLen])
}

// NewTaggedID makes an id with the given tag, as [Tag] or [TagFrom] returns it.
func NewTaggedID(random io.Reader, tag string) (string, error) {
	var b [17]byte
	if _, err := io.ReadFull(random, b[:]); err != nil {
		return "", fmt.Errorf("make a session id: %w", err)
	}
	return tag + "." + base64.RawURLEncoding.EncodeToString(b[:])[:model.RandomLen], nil
}

// TagFrom derives a tag from any source (a user's or a tenant's name), so that related sessions share a slot.
func TagFrom(source string) string {
	h := xxhash.Sum64String(source)
	b := []byte{byte(h), byte(h >> 8), byte(h >> 16), byte(h >> 24), byte(h >> 32)}
	return base64.RawURLEncoding.EncodeToString(b)[:model.TagLen]
}

// Tag is the part of an id that decides its slot: the tag of an id made here, the whole of any other.
func Tag(id string) string {
	if WellFormedID(id) {
		return id[:model.TagLen]
	}
	return id
}

// WellFormedID reports whether an id has the form that NewID gives. What a cookie carries is checked with it before
// anything is sent.
func WellFormedID(id string) bool { return model.WellFormedID(id) }

// ShortID is the start of an id and an ellipsis: enough to follow it in a log, not to use it. It has eight bytes of the id, and at most
// half. An id of up to eight bytes is returned whole.
func ShortID(id string) string { return redact.Start(id) }

// SlotOf returns the slot of a session id: the xxHash64 of its tag, modulo slots.
func SlotOf(id string, slots int) uint32 { return uint32(xxhash.Sum64String(Tag(id)) % uint64(slots)) }
