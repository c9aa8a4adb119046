package lua

import (
	"strconv"
	"strings"
	"time"

	glua "github.com/yuin/gopher-lua"
)

// newGlobals returns a table of all that scripts can name. It belongs to one machine because of KEYS and ARGV.
func newGlobals() *table {
	t := constants(globalFields)
	t.RawSetString("_G", t)
	t.Metatable = globalsMetatable
	return t
}

var globalFields = map[string]value{
	"_VERSION": str("Lua 5.1"),
	"redis":    redisLibrary,
	"string":   stringLibrary,
	"table":    tableLibrary,
	"math":     mathLibrary,
	"bit":      bitLibrary,
	"cjson":    jsonLibrary,
	"cmsgpack": msgpackLibrary,
	"struct":   structLibrary,
	"os":       constants(map[string]value{"clock": builtin(osClock)}),

	"assert":       builtin(baseAssert),
	"error":        builtin(baseError),
	"getmetatable": builtin(baseGetMetatable),
	"ipairs":       builtin(func(m *machine, l *thread) int { return push(l, nextElement, m.tableArg(l, 1), number(0)) }),
	"next":         nextField,
	"pairs":        builtin(func(m *machine, l *thread) int { return push(l, nextField, m.tableArg(l, 1), glua.LNil) }),
	"pcall":        builtin(basePCall),
	"rawequal":     builtin(func(m *machine, l *thread) int { return push(l, boolean(m.anyArg(l, 1) == m.anyArg(l, 2))) }),
	"rawget":       builtin(func(m *machine, l *thread) int { return push(l, rawGet(m.tableArg(l, 1), m.anyArg(l, 2))) }),
	"rawset":       builtin(baseRawSet),
	"select":       builtin(baseSelect),
	"setmetatable": builtin(baseSetMetatable),
	"tonumber":     builtin(baseToNumber),
	"tostring":     builtin(baseToString),
	"type":         builtin(func(m *machine, l *thread) int { return push(l, str(m.anyArg(l, 1).Type().String())) }),
	"unpack":       builtin(baseUnpack),
	"xpcall":       builtin(baseXPCall),
}

var globalsMetatable = constants(map[string]value{"__index": builtin(func(m *machine, l *thread) int {
	m.fail("Script attempted to access nonexistent global variable '%.200s'", m.stringArg(l, 2))
	return 0
})})

// stringMetatable is what getmetatable shows of stringOperators.
var stringMetatable = constants(map[string]value{"__index": stringLibrary})

var nextField = builtin(func(m *machine, l *thread) int {
	key, v := next(m.tableArg(l, 1), l.Get(2))
	if key == glua.LNil {
		return push(l, key)
	}
	return push(l, key, v)
})

var nextElement = builtin(func(m *machine, l *thread) int {
	i := m.intArg(l, 2) + 1
	if v := element(m.tableArg(l, 1), i); v != glua.LNil {
		return push(l, number(i), v)
	}
	return 0
})

var processStart = time.Now()

// osClock returns elapsed time where Redis returns CPU time. Scripts use only differences.
func osClock(_ *machine, l *thread) int { return push(l, number(time.Since(processStart).Seconds())) }

func baseAssert(m *machine, l *thread) int {
	if glua.LVAsBool(m.anyArg(l, 1)) {
		return l.GetTop()
	}
	if l.Get(2) == glua.LNil {
		m.fail("assertion failed!")
	}
	m.fail("%s", m.stringArg(l, 2))
	return 0
}

func baseError(m *machine, l *thread) int {
	thrown, level := l.Get(1), m.optionalInt(l, 2, 1)
	if text, ok := toText(thrown); ok && level > 0 {
		thrown = str(position(l, level) + text)
	}
	l.Error(thrown, 0)
	return 0
}

// basePCall returns the text of an error reply in place of its table, as Redis 7 does.
func basePCall(m *machine, l *thread) int {
	m.anyArg(l, 1)
	thrown := m.try(l)
	if thrown == nil {
		return l.GetTop()
	}
	if t, ok := thrown.(*table); ok && isText(t.RawGetString("err")) {
		thrown = t.RawGetString("err")
	}
	return push(l, glua.LFalse, thrown)
}

func baseXPCall(m *machine, l *thread) int {
	handler := m.anyArg(l, 2)
	l.SetTop(1)
	thrown := m.try(l)
	if thrown == nil {
		return l.GetTop()
	}
	push(l, handler, thrown)
	if m.try(l) != nil {
		return push(l, glua.LFalse, str("error in error handling"))
	}
	return push(l, glua.LFalse, l.Get(2))
}

// try calls the function at the bottom of l with the values above it. It replaces them by true and the results, or removes them
// and returns the error.
func (m *machine) try(l *thread) (thrown value) {
	inner := m.enter()
	l.XMoveTo(inner, l.GetTop())
	thrown = m.protect(inner, glua.MultRet)
	if thrown == nil {
		l.Push(glua.LTrue)
		inner.XMoveTo(l, inner.GetTop())
	}
	m.leave(inner)
	return thrown
}

func baseGetMetatable(m *machine, l *thread) int {
	switch v := m.anyArg(l, 1).(type) {
	case str:
		return push(l, stringMetatable)
	case *table:
		if v.Metatable != value(readOnly) {
			return push(l, l.GetMetatable(v))
		}
	}
	return push(l, glua.LNil)
}

func baseSetMetatable(m *machine, l *thread) int {
	t, meta := m.tableArg(l, 1), l.Get(2)
	if l.GetTop() < 2 || meta != glua.LNil && meta.Type() != glua.LTTable {
		m.badArgument(l, 2, "nil or table expected")
	}
	if metafield(t, "__metatable") != glua.LNil {
		m.fail("cannot change a protected metatable")
	}
	m.checkWritable(t)
	t.Metatable = meta
	return push(l, t)
}

func baseRawSet(m *machine, l *thread) int {
	m.rawSet(m.tableArg(l, 1), m.anyArg(l, 2), m.anyArg(l, 3))
	return push(l, l.Get(1))
}

func baseSelect(m *machine, l *thread) int {
	count := l.GetTop() - 1
	if l.Get(1) == str("#") {
		return push(l, number(count))
	}
	i := m.intArg(l, 1)
	if i < 0 {
		i += count + 1
	}
	if i < 1 {
		m.badArgument(l, 1, "index out of range")
	}
	return max(count-i+1, 0)
}

func baseToNumber(m *machine, l *thread) int {
	base := m.optionalInt(l, 2, 10)
	if base == 10 {
		if n, ok := toNumber(m.anyArg(l, 1)); ok {
			return push(l, number(n))
		}
		return push(l, glua.LNil)
	}
	text := strings.Trim(m.stringArg(l, 1), spaces)
	if base < 2 || base > 36 {
		m.badArgument(l, 2, "base out of range")
	}
	if base == 16 && len(text) > 2 && strings.EqualFold(text[:2], "0x") {
		text = text[2:]
	}
	if n, err := strconv.ParseUint(text, base, 64); err == nil {
		return push(l, number(n))
	}
	return push(l, glua.LNil)
}

func baseToString(m *machine, l *thread) int {
	v := m.anyArg(l, 1)
	if handler := metafield(v, "__tostring"); handler != glua.LNil {
		return push(l, apply(l, handler, v))
	}
	m.allocate(elementBytes)
	return push(l, str(describe(v)))
}

// describe is tostring without metamethods.
func describe(v value) string {
	if text, ok := toText(v); ok {
		return text
	}
	return v.String()
}

func baseUnpack(m *machine, l *thread) int {
	t := m.tableArg(l, 1)
	first, last := m.optionalInt(l, 2, 1), m.optionalInt(l, 3, length(t))
	count := max(last-first+1, 0)
	if count+l.GetTop() > resultsMax {
		m.fail("too many results to unpack")
	}
	m.work(count)
	for i := first; i <= last; i++ {
		l.Push(element(t, i))
	}
	return count
}
