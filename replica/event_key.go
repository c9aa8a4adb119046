package replica

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"strconv"
	"strings"

	"github.com/sessnode/sessnode/internal/model"
)

// An event is stored as a session of its own, an event record, in the slot of the session that caused it. Replication, snapshots, disks,
// the archive and merges therefore need not know about events. The records of one consumer group form its queue: they have a reserved
// application name, and ids that sort by HLC timestamp. The record with the lowest id registers the group in the slot.

// queueName returns the application name under which the records of a group are stored. It is a hash because both names may be long, and a
// cryptographic one so that no application can choose a group name that reaches another's queue.
func queueName(app, group string) string {
	sum := sha256.Sum256([]byte(group + "\x00" + app))
	return model.QueuePrefix + base64.RawURLEncoding.EncodeToString(sum[:12])
}

// sortable is base64url with its digits in byte order, so that ids sort like what they encode.
var sortable = base64.NewEncoding("-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz").WithPadding(base64.NoPadding)

// groupIDSuffix ends the id of a group record. It encodes the zero stamp.
var groupIDSuffix = strings.Repeat("-", model.RandomLen)

// recordID returns the id of the record with a stamp. It is well formed, so that its tombstone is compact, and belongs to this slot.
func (s *Slot) recordID(stamp Stamp) string {
	var b [16]byte
	binary.BigEndian.PutUint64(b[:], stamp.Clock)
	binary.BigEndian.PutUint64(b[8:], uint64(stamp.Boot))
	var id [model.IDLen]byte
	return string(sortable.AppendEncode(append(id[:0], s.cfg.Groups.idPrefix(s.num, s.cfg.Slots)...), b[:]))
}

func (s *Slot) groupKey(queue string) Key { return Key{App: queue, ID: s.recordID(Stamp{})} }

func isGroupID(id string) bool { return strings.HasSuffix(id, groupIDSuffix) }

// idPrefix returns the tag and dot that begin the ids of a slot's records. The tag is the lowest number in base 36 that hashes to the slot.
// One search finds the tags of all slots, in about ten attempts for each.
func (g *Groups) idPrefix(slot uint32, slots int) string {
	if g.idPrefixes == nil {
		g.idPrefixes = make([]string, slots)
	}
	for ; g.idPrefixes[slot] == ""; g.tagsTried++ {
		const first = 36 * 36 * 36 * 36 * 36 // the lowest number of model.TagLen digits
		tag := strconv.FormatUint(first+g.tagsTried, 36)
		if p := &g.idPrefixes[SlotOf(tag, slots)]; *p == "" {
			*p = tag + "."
		}
	}
	return g.idPrefixes[slot]
}
