package redis

import (
	"fmt"

	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// The commands on a part of a string.

// redisStringBytesMax is Redis's limit on a string, which has its own error.
const redisStringBytesMax = 512 << 20

// checkStringSize refuses a string that no session can hold, before it takes memory. The store checks the exact limit.
func (r *request) checkStringSize(offset int64, addedBytes int) error {
	switch most := r.conn.server.conf.CommandBytesMax; {
	case offset > redisStringBytesMax-int64(addedBytes):
		return protocol.Error("ERR string exceeds maximum allowed size (proto-max-bulk-len)")
	case int(offset)+addedBytes > most:
		return protocol.Error(fmt.Sprintf("ERR a string of %d bytes is larger than a session may be; see -limits session=", int(offset)+addedBytes))
	}
	return nil
}

func appendText(r *request, v *value) error {
	if err := r.checkStringSize(int64(len(v.text)), len(r.args[1])); err != nil {
		return err
	}
	text := append(v.text, r.args[1]...)
	v.setString(text)
	v.text = text // with its spare capacity, so that a transaction does not copy the string for each APPEND
	r.reply.Int(int64(len(text)))
	return nil
}

func getRange(r *request, v *value) error {
	first, last, err := parseIndexes(r.args[1], r.args[2])
	if err != nil {
		return err
	}
	size := int64(len(v.text))
	if first > last && first < 0 {
		size = 0
	} else if last < -size { // unlike a rank, an end before the string counts as its first byte
		last = 0
	}
	from, to := spanOfIndexes(first, last, int(size))
	r.reply.Bulk(v.text[from:to])
	return v.must(typeString)
}

func setRange(r *request, v *value) error {
	offset, ok := protocol.ParseInt(r.args[1])
	switch {
	case !ok:
		return protocol.ErrNotInt
	case offset < 0:
		return protocol.Error("ERR offset is out of range")
	}
	if err := v.must(typeString); err != nil {
		return err
	}
	if part := r.args[2]; len(part) > 0 {
		if err := r.checkStringSize(offset, len(part)); err != nil {
			return err
		}
		r.grow(int(offset) - len(v.text))
		text := make([]byte, max(len(v.text), int(offset)+len(part)))
		copy(text, v.text)
		copy(text[offset:], part)
		v.setString(text)
	}
	r.reply.Int(int64(len(v.text)))
	return nil
}

// parseIndexes parses the first and the last index of a range.
func parseIndexes(firstText, lastText []byte) (first, last int64, err error) {
	first, firstOK := protocol.ParseInt(firstText)
	last, lastOK := protocol.ParseInt(lastText)
	if !firstOK || !lastOK {
		return 0, 0, protocol.ErrNotInt
	}
	return first, last, nil
}

// spanOfIndexes returns the bounds of a slice for inclusive indexes, of which negative ones count from the end.
func spanOfIndexes(first, last int64, length int) (from, to int) {
	size := int64(length)
	if first < 0 {
		first = max(0, first+size)
	}
	if last < 0 {
		last += size
	}
	if last = min(last, size-1); first > last {
		return 0, 0
	}
	return int(first), int(last) + 1
}
