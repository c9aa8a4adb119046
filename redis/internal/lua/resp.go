package lua

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	glua "github.com/yuin/gopher-lua"
)

// replyReader converts the reply of a command to a Lua value. It panics if the reply is malformed.
type replyReader struct {
	m    *machine
	rest []byte
}

func (r *replyReader) value(depth int) value {
	m := r.m
	m.nest(depth)
	end := bytes.IndexByte(r.rest, '\r')
	kind, line := r.rest[0], r.rest[1:end]
	r.rest = r.rest[end+2:]
	m.allocate(len(line))
	switch kind {
	case '+':
		return m.record("ok", str(line))
	case '-':
		return m.errorTable(string(line))
	case '_':
		return glua.LNil
	case '#':
		return boolean(line[0] == 't')
	case ',':
		n, _ := parseNumber(string(line)) // Redis too makes 0 of what it cannot read
		return m.record("double", number(n))
	case '(':
		return m.record("big_number", str(line))
	}
	n, err := strconv.ParseInt(string(line), 10, 64)
	switch {
	case err != nil:
		panic(err)
	case kind == ':':
		return number(n)
	case n < 0:
		return glua.LFalse
	case kind == '$':
		return r.bulk(int(n))
	case kind == '=':
		text := r.bulk(int(n))
		t := m.record("string", text[4:])
		m.rawSet(t, str("format"), text[:3])
		return m.record("verbatim_string", t)
	}
	return r.aggregate(kind, int(n), depth+1)
}

func (r *replyReader) bulk(size int) str {
	r.m.allocateString(size)
	text := str(r.rest[:size])
	r.rest = r.rest[size+2:]
	return text
}

func (r *replyReader) aggregate(kind byte, count, depth int) value {
	m := r.m
	switch kind {
	case '*':
		t := m.newTable(count)
		for i := range count {
			m.rawSet(t, number(i+1), r.value(depth))
		}
		return t
	case '%':
		t := m.newTable(0)
		for range count {
			m.rawSet(t, r.value(depth), r.value(depth))
		}
		return m.record("map", t)
	case '~':
		t := m.newTable(0)
		for range count {
			m.rawSet(t, r.value(depth), glua.LTrue)
		}
		return m.record("set", t)
	}
	panic(fmt.Sprintf("a reply of type %q", kind))
}

// replyWriter converts the result of a script to a reply.
type replyWriter struct {
	buffer
	isRESP3  bool // the client's protocol
	booleans bool // the script has chosen RESP3, in which false is not null
}

// either returns the form of a reply in the client's protocol.
func (w *replyWriter) either(resp2, resp3 string) string {
	if w.isRESP3 {
		return resp3
	}
	return resp2
}

func (w *replyWriter) header(kind string, n int64) {
	var digits [24]byte
	w.addBytes(append(strconv.AppendInt(append(digits[:0], kind...), n, 10), '\r', '\n')...)
}

func (w *replyWriter) bulk(text string) {
	w.header("$", int64(len(text)))
	w.add(text, "\r\n")
}

// scalar adds a value that RESP2 has as a bulk string.
func (w *replyWriter) scalar(kind, text string) {
	if w.isRESP3 {
		w.add(kind, text, "\r\n")
	} else {
		w.bulk(text)
	}
}

func (w *replyWriter) value(v value, depth int) {
	w.meter.nest(depth)
	switch v := v.(type) {
	case str:
		w.bulk(string(v))
	case number:
		w.header(":", toInteger(float64(v)))
	case *table:
		if !w.special(v, depth+1) {
			w.array(v, depth+1)
		}
	case boolean:
		switch {
		case w.booleans && bool(v):
			w.add(w.either(":1\r\n", "#t\r\n"))
		case w.booleans:
			w.add(w.either(":0\r\n", "#f\r\n"))
		case bool(v):
			w.add(":1\r\n")
		default:
			w.value(glua.LNil, depth)
		}
	default:
		w.add(w.either("$-1\r\n", "_\r\n"))
	}
}

// array adds the elements before the first nil.
func (w *replyWriter) array(t *table, depth int) {
	count := 0
	for element(t, count+1) != glua.LNil {
		count++
	}
	w.header("*", int64(count))
	for i := range count {
		w.value(element(t, i+1), depth)
	}
}

// special adds a table that stands for another type of reply, and reports whether t is one.
func (w *replyWriter) special(t *table, depth int) bool {
	if text, ok := t.RawGetString("err").(str); ok {
		w.add("-", oneLine(strings.TrimRight(cString(text), "\r\n")), "\r\n")
	} else if text, ok := t.RawGetString("ok").(str); ok {
		w.add("+", oneLine(cString(text)), "\r\n")
	} else if n, ok := t.RawGetString("double").(number); ok {
		w.scalar(",", formatDigits(float64(n), 17))
	} else if text, ok := t.RawGetString("big_number").(str); ok {
		w.scalar("(", oneLine(string(text)))
	} else if format, text, ok := verbatim(t); ok && w.isRESP3 {
		w.header("=", int64(len(text)+4))
		w.add((format[:min(len(format), 3)] + "   ")[:3], ":", text, "\r\n")
	} else if ok {
		w.bulk(text)
	} else if pairs, ok := t.RawGetString("map").(*table); ok {
		if w.isRESP3 {
			w.header("%", w.meter.countFields(pairs))
		} else {
			w.header("*", 2*w.meter.countFields(pairs))
		}
		for key, v := range w.meter.fields(pairs) {
			w.value(key, depth)
			w.value(v, depth)
		}
	} else if members, ok := t.RawGetString("set").(*table); ok {
		w.header(w.either("*", "~"), w.meter.countFields(members))
		for key := range w.meter.fields(members) {
			w.value(key, depth)
		}
	} else {
		return false
	}
	return true
}

func (m *meter) countFields(t *table) (count int64) {
	for range m.fields(t) {
		count++
	}
	return count
}

func verbatim(t *table) (format, text string, ok bool) {
	inner, ok := t.RawGetString("verbatim_string").(*table)
	if !ok {
		return "", "", false
	}
	f, hasFormat := inner.RawGetString("format").(str)
	s, hasText := inner.RawGetString("string").(str)
	return string(f), string(s), hasFormat && hasText
}

// failure adds the reply for an error that the script threw on a line.
func (w *replyWriter) failure(thrown value, sha string, line int) {
	text := "ERR unknown error"
	if t, ok := thrown.(*table); !ok {
		text = "ERR " + describe(thrown)
	} else if message, ok := toText(t.RawGetString("err")); ok {
		text = message
	}
	w.add("-", oneLine(cString(str(text))))
	if line > 0 {
		w.add(" script: ", sha, ", on @", chunkName, ":", strconv.Itoa(line), ".")
	}
	w.add("\r\n")
}

// cString returns what C sees of a string.
func cString(s str) string {
	text, _, _ := strings.Cut(string(s), "\x00")
	return text
}

var lineBreaks = strings.NewReplacer("\r", " ", "\n", " ")

// oneLine makes a text safe in a reply that a line break ends.
func oneLine(text string) string { return lineBreaks.Replace(text) }
