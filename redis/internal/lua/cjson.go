package lua

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	glua "github.com/yuin/gopher-lua"
)

// jsonLibrary is Lua CJSON with its default settings. Package encoding/json cannot stand in: it replaces bytes that are not
// UTF-8, and cannot be interrupted.
var jsonLibrary = constants(map[string]value{
	"encode": builtin(jsonEncode),
	"decode": builtin(jsonDecode),
	"null":   jsonNull,
})

var jsonNull value = &glua.LUserData{Metatable: glua.LNil}

// The characters that have a short escape, and their letters.
const (
	jsonEscaped = "\"\\/\b\f\n\r\t"
	jsonLetters = `"\/bfnrt`
)

func jsonEncode(m *machine, l *thread) int {
	if l.GetTop() != 1 {
		m.badArgument(l, 1, "expected 1 argument")
	}
	e := jsonEncoder{m, m.newBuffer()}
	e.value(l.Get(1), 1)
	return push(l, str(e.bytes))
}

type jsonEncoder struct {
	m *machine
	buffer
}

func (e *jsonEncoder) value(v value, depth int) {
	switch v := v.(type) {
	case str:
		e.string(string(v))
	case number:
		e.number(float64(v))
	case boolean:
		e.add(v.String())
	case *table:
		if depth > nestingMax {
			e.m.fail("Cannot serialise, excessive nesting (%d)", depth)
		}
		if count := e.arrayLength(v); count > 0 {
			e.array(v, count, depth+1)
		} else {
			e.object(v, depth+1)
		}
	case *function:
		e.m.fail("Cannot serialise function: type not supported")
	default:
		e.add("null")
	}
}

func (e *jsonEncoder) number(n float64) {
	if math.IsNaN(n) || math.IsInf(n, 0) {
		e.m.fail("Cannot serialise number: must not be NaN or Inf")
	}
	e.add(formatNumber(n))
}

func (e *jsonEncoder) string(s string) {
	e.add(`"`)
	copied := 0
	for i := range len(s) {
		c := s[i]
		if c >= ' ' && c != '"' && c != '\\' && c != '/' && c != 0x7f {
			continue
		}
		e.add(s[copied:i])
		copied = i + 1
		if short := strings.IndexByte(jsonEscaped, c); short >= 0 {
			e.addBytes('\\', jsonLetters[short])
		} else {
			e.add(fmt.Sprintf(`\u%04x`, c))
		}
	}
	e.add(s[copied:], `"`)
}

// arrayLength returns the highest key of a table whose keys are all positive integers, or 0.
func (e *jsonEncoder) arrayLength(t *table) int {
	var highest, count number
	for key := range e.m.fields(t) {
		n, ok := key.(number)
		if !ok || n < 1 || float64(n) != math.Floor(float64(n)) {
			return 0
		}
		highest, count = max(highest, n), count+1
	}
	if highest > 2*count && highest > 10 {
		e.m.fail("Cannot serialise table: excessively sparse array")
	}
	return int(highest)
}

func (e *jsonEncoder) array(t *table, count, depth int) {
	before := "["
	for i := range count {
		e.add(before)
		e.value(element(t, i+1), depth)
		before = ","
	}
	e.add("]")
}

func (e *jsonEncoder) object(t *table, depth int) {
	e.add("{")
	before := ""
	for key, v := range e.m.fields(t) {
		name, ok := toText(key)
		if !ok {
			e.m.fail("Cannot serialise %s: table key must be a number or string", key.Type())
		}
		e.add(before)
		e.string(name)
		e.add(":")
		e.value(v, depth)
		before = ","
	}
	e.add("}")
}

func jsonDecode(m *machine, l *thread) int {
	if l.GetTop() != 1 {
		m.badArgument(l, 1, "expected 1 argument")
	}
	d := jsonDecoder{m: m, text: m.stringArg(l, 1)}
	d.scan()
	v := d.value(1)
	d.scan()
	d.expect("T_END", "the end")
	return push(l, v)
}

// jsonDecoder names tokens as CJSON's error messages do.
type jsonDecoder struct {
	m    *machine
	text string
	at   int

	token   string // the name of the current token, or what is wrong with it
	start   int
	literal value // literal is the value of a string, number, boolean or null, and otherwise nil.
}

var jsonPunctuation = [256]string{
	0: "T_END", '{': "T_OBJ_BEGIN", '}': "T_OBJ_END", '[': "T_ARR_BEGIN", ']': "T_ARR_END", ':': "T_COLON", ',': "T_COMMA",
}

func (d *jsonDecoder) expect(token, description string) {
	if d.token != token {
		d.m.fail("Expected %s but found %s at character %d", description, d.token, d.start+1)
	}
}

// value reads the value that starts with the current token.
func (d *jsonDecoder) value(depth int) value {
	if d.literal != nil {
		return d.literal
	}
	end, description := "T_OBJ_END", "comma or object end"
	if d.token != "T_OBJ_BEGIN" {
		d.expect("T_ARR_BEGIN", "value")
		end, description = "T_ARR_END", "comma or array end"
	}
	if depth > nestingMax {
		d.m.fail("Found too many nested data structures (%d) at character %d", depth, d.at)
	}
	t := d.m.newTable(0)
	d.scan()
	if d.token == end {
		return t
	}
	for i := 1; ; i++ {
		var key value = number(i)
		if end == "T_OBJ_END" {
			d.expect("T_STRING", "object key string")
			key = d.literal
			d.scan()
			d.expect("T_COLON", "colon")
			d.scan()
		}
		d.m.rawSet(t, key, d.value(depth+1))
		d.scan()
		if d.token == end {
			return t
		}
		d.expect("T_COMMA", description)
		d.scan()
	}
}

// scan reads the next token.
func (d *jsonDecoder) scan() {
	rest := strings.TrimLeft(d.text[d.at:], " \t\n\r")
	d.start, d.literal = len(d.text)-len(rest), nil
	size := 1
	switch {
	case rest == "":
		d.token, size = "T_END", 0
	case jsonPunctuation[rest[0]] != "":
		d.token = jsonPunctuation[rest[0]]
	case rest[0] == '"':
		d.scanString()
		return
	case strings.HasPrefix(rest, "true"):
		d.token, d.literal, size = "T_BOOLEAN", glua.LTrue, 4
	case strings.HasPrefix(rest, "false"):
		d.token, d.literal, size = "T_BOOLEAN", glua.LFalse, 5
	case strings.HasPrefix(rest, "null"):
		d.token, d.literal, size = "T_NULL", jsonNull, 4
	default:
		size = d.scanNumber(rest)
	}
	d.at = d.start + size
}

// scanNumber accepts all that strtod does, as CJSON does, and returns its length.
func (d *jsonDecoder) scanNumber(rest string) int {
	isSigned := rest[0] == '-' || rest[0] == '+'
	d.token = "invalid token"
	if isSigned || isDigit(rest[0]) {
		d.token = "invalid number"
	} else if rest[0] == '.' {
		return 0
	}
	size := 0
	for size < len(rest) && inSet("%w.+-", rest[size]) {
		size++
	}
	// The longest prefix that is a number; a long run is either one as a whole or an error.
	for ; size > 0; size = min(size-1, 32) {
		if n, ok := parseNumber(rest[:size]); ok {
			d.token, d.literal = "T_NUMBER", number(n)
			break
		}
	}
	return size
}

func (d *jsonDecoder) scanString() {
	b := d.m.newBuffer()
	for at := d.start + 1; ; {
		plain := strings.IndexAny(d.text[at:], "\"\\\x00")
		if plain < 0 {
			plain = len(d.text) - at
		}
		b.add(d.text[at : at+plain])
		at += plain
		switch rest := d.text[at:]; {
		case rest == "" || rest[0] == 0:
			d.token, d.start = "unexpected end of string", at
			return
		case rest[0] == '"':
			d.token, d.literal, d.at = "T_STRING", str(b.bytes), at+1
			return
		case strings.HasPrefix(rest, `\u`):
			r, size := unicodeEscape(rest)
			if size == 0 {
				d.token, d.start = "invalid unicode escape code", at
				return
			}
			b.add(string(r))
			at += size
		case len(rest) > 1 && strings.IndexByte(jsonLetters, rest[1]) >= 0:
			b.addBytes(jsonEscaped[strings.IndexByte(jsonLetters, rest[1])])
			at += 2
		default:
			d.token, d.start = "invalid escape code", at
			return
		}
	}
}

// unicodeEscape reads \uXXXX or a surrogate pair of them. The size is 0 if there is neither.
func unicodeEscape(text string) (r rune, size int) {
	unit := func(text string) rune {
		if len(text) >= 6 && text[:2] == `\u` {
			if n, err := strconv.ParseUint(text[2:6], 16, 16); err == nil {
				return rune(n)
			}
		}
		return -1
	}
	r = unit(text)
	if r < 0 {
		return 0, 0
	}
	if !utf16.IsSurrogate(r) {
		return r, 6
	}
	r = utf16.DecodeRune(r, unit(text[6:]))
	if r == utf8.RuneError {
		return 0, 0
	}
	return r, 12
}
