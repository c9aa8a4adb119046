package gorillastore

import (
	"bytes"
	"encoding/gob"
	"sync"
)

// Each stored entry is a gob stream of its own, whose first message defines the type entry. A new decoder spends most of its time on that
// definition, so decoders that know it are reused. A decoder refuses to learn a type twice. So it is reused only if exactly one message
// follows, which means that the key and the value define no further type.

// decoder has read one definition of the type entry.
type decoder struct {
	*gob.Decoder
	input bytes.Reader
}

// decoders holds a decoder for each definition. There are several, because each process that writes sessions numbers its types itself.
type decoders map[string]*decoder

// definitionsMax limits the size of a decoders. A full one starts over.
const definitionsMax = 16

var idleDecoders = sync.Pool{New: func() any { return decoders{} }}

// decodeEntry has the same result as a new gob decoder.
func decodeEntry(data []byte, e *entry) error {
	definition, unread := cutMessage(data)
	if value, more := cutMessage(unread); len(value) == 0 || len(more) > 0 {
		return gob.NewDecoder(bytes.NewReader(data)).Decode(e)
	}
	known := idleDecoders.Get().(decoders)
	defer idleDecoders.Put(known)
	d := known[string(definition)]
	if d == nil {
		d = known.add(definition)
		unread = data
	}
	d.input.Reset(unread)
	err := d.Decode(e)
	if err != nil || d.input.Len() > 0 { // The decoder's state is unknown.
		delete(known, string(definition))
	}
	return err
}

// add returns a new decoder, which must read the definition next.
func (known decoders) add(definition []byte) *decoder {
	if len(known) == definitionsMax {
		clear(known)
	}
	d := &decoder{}
	d.Decoder = gob.NewDecoder(&d.input)
	known[string(definition)] = d
	return d
}

// cutMessage returns the first message of a gob stream with its length, or none if it is incomplete or longer than 64 KiB. gob writes a
// length below 128 as one byte. A larger one is big-endian, and follows the negated number of its bytes.
func cutMessage(stream []byte) (message, rest []byte) {
	size := 0
	switch {
	case len(stream) < 3:
	case stream[0] < 0x80:
		size = 1 + int(stream[0])
	case stream[0] == 0xff:
		size = 2 + int(stream[1])
	case stream[0] == 0xfe:
		size = 3 + int(stream[1])<<8 + int(stream[2])
	}
	if size > len(stream) {
		return nil, stream
	}
	return stream[:size], stream[size:]
}
