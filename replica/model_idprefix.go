package replica

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"io"
	"strings"

	"github.com/sessnode/sessnode/internal/model"
)

// Place is a common prefix of ids that belong together, such as those of one tenant's visitors. They share a slot, and are
// adjacent in its sorted list of ids. 60 bits derived from the tenant's name distinguish two prefixes; 108 random bits
// follow.
type Place string

// placeLen is the length of a tag, the dot, and the characters that keep places with the same tag apart.
const placeLen = model.TagLen + 1 + 4

// NewPlace returns the place for a name. Without the secret it is impossible to tell whether an id belongs to a name.
func NewPlace(secret uint64, name string) Place {
	h := hmac.New(sha256.New, binary.BigEndian.AppendUint64(nil, secret))
	_, _ = io.WriteString(h, name) // it never fails
	sum := base64.RawURLEncoding.EncodeToString(h.Sum(nil))
	return Place((TagFrom(sum) + "." + sum)[:placeLen])
}

// NewID makes an id in the place from random, which must be crypto/rand's reader outside tests.
func (p Place) NewID(random io.Reader) (string, error) {
	id, err := NewTaggedID(random, string(p[:model.TagLen]))
	if err != nil {
		return "", err
	}
	return string(p) + id[placeLen:], nil
}

// Has reports whether an id was made in the place.
func (p Place) Has(id string) bool { return strings.HasPrefix(id, string(p)) && WellFormedID(id) }

// Slot returns the slot of the prefix's sessions, in a cluster with the given number of slots.
func (p Place) Slot(slots int) uint32 { return SlotOf(string(p[:model.TagLen]), slots) }
