package redis

import (
	"slices"
	"strconv"
	"strings"
)

// reply encodes the reply to one command, in the client's RESP version.
type reply struct {
	buf  []byte
	resp int // resp is the RESP version, 2 or 3.
}

func (r *reply) line(kind byte, text string) {
	r.buf = append(append(append(r.buf, kind), text...), "\r\n"...)
}

func (r *reply) number(kind byte, n int64) {
	r.buf = append(strconv.AppendInt(append(r.buf, kind), n, 10), "\r\n"...)
}

// ok writes the reply to most writes.
func (r *reply) ok() { r.buf = append(r.buf, "+OK\r\n"...) }

// simple writes a short text without line breaks.
func (r *reply) simple(text string) { r.line('+', text) }

// fail writes an error. Its first word is the error code that clients act on.
func (r *reply) fail(text string) { r.line('-', oneLine.Replace(text)) }

func (r *reply) isError() bool { return len(r.buf) > 0 && r.buf[0] == '-' }

func (r *reply) isNull() bool { return string(r.buf) == "_\r\n" || string(r.buf) == "$-1\r\n" }

func (r *reply) int(n int64) { r.number(':', n) }

func (r *reply) bool(b bool) {
	if b {
		r.int(1)
	} else {
		r.int(0)
	}
}

func (r *reply) bulk(value []byte) {
	r.buf = slices.Grow(r.buf, len(value)+16)
	r.number('$', int64(len(value)))
	r.buf = append(append(r.buf, value...), "\r\n"...)
}

func (r *reply) text(value string) {
	r.number('$', int64(len(value)))
	r.buf = append(append(r.buf, value...), "\r\n"...)
}

func (r *reply) null() {
	if r.resp == 3 {
		r.buf = append(r.buf, "_\r\n"...)
	} else {
		r.buf = append(r.buf, "$-1\r\n"...)
	}
}

// nullArray is null where an array would be.
func (r *reply) nullArray() {
	if r.resp == 3 {
		r.null()
	} else {
		r.array(-1)
	}
}

func (r *reply) valueOrNull(value []byte, ok bool) {
	if ok {
		r.bulk(value)
	} else {
		r.null()
	}
}

func (r *reply) texts(all []string) {
	r.array(len(all))
	for _, text := range all {
		r.text(text)
	}
}

// array writes the header of an array of n elements.
func (r *reply) array(n int) { r.number('*', int64(n)) }

// pairs writes the header of a map with n entries.
func (r *reply) pairs(n int) {
	if r.resp == 3 {
		r.number('%', int64(n))
	} else {
		r.array(2 * n)
	}
}

// set writes the header of a set of n members.
func (r *reply) set(n int) {
	if r.resp == 3 {
		r.number('~', int64(n))
	} else {
		r.array(n)
	}
}

// double writes a score.
func (r *reply) double(f float64) {
	if r.resp == 3 {
		r.line(',', formatDouble(f))
	} else {
		r.text(formatDouble(f))
	}
}

// push writes the header of a push message of n elements. In RESP2 it is an array.
func (r *reply) push(n int) {
	if r.resp == 3 {
		r.number('>', int64(n))
	} else {
		r.array(n)
	}
}

// oneLine replaces the line breaks in the text of an error, which would end the reply.
var oneLine = strings.NewReplacer("\r", " ", "\n", " ")
