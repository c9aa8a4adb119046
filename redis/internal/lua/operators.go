package lua

import (
	"math"
	"strings"

	glua "github.com/yuin/gopher-lua"
)

// operators are the functions that the rewriter puts in place of Lua's operators. Scripts cannot get hold of them.
var operators = map[string]*function{
	"get": builtin(func(m *machine, l *thread) int { return push(l, m.get(l, l.Get(1), l.Get(2))) }),
	"set": builtin(func(m *machine, l *thread) int {
		m.set(l, l.Get(1), l.Get(2), l.Get(3))
		return 0
	}),
	"concat": builtin(concatenate),
	"length": builtin(func(m *machine, l *thread) int {
		switch v := l.Get(1).(type) {
		case str:
			return push(l, number(len(v)))
		case *table:
			return push(l, number(length(v)))
		}
		m.fail("attempt to get length of a %s value", l.Get(1).Type())
		return 0
	}),
	"empty": builtin(func(m *machine, l *thread) int { return push(l, m.newTable(0)) }),
	"table": builtin(adoptTable),
	"key": builtin(func(m *machine, l *thread) int {
		if n, ok := l.Get(1).(number); ok && n > 0 && n < farIndex {
			m.allocate(int(n) * elementBytes)
		}
		return push(l, storedKey(l.Get(1)))
	}),
	"closure": builtin(func(m *machine, l *thread) int {
		m.allocate(closureBytes + upvalueBytes*len(l.Get(1).(*function).Upvalues))
		return 1
	}),
	"bound": builtin(func(m *machine, l *thread) int {
		n, ok := toNumber(l.Get(1))
		if !ok {
			m.fail("'for' %s must be a number", l.Get(2).String())
		}
		return push(l, number(n))
	}),
	"unused": builtin(func(_ *machine, l *thread) int {
		if l.Get(1) == value(redisCall) {
			l.Push(redisCallUnused)
		}
		return 1
	}),
	"values": builtin(func(_ *machine, l *thread) int { return l.GetTop() }),
}

// adoptTable counts and completes the table of a constructor. The arguments are the table, its numbers of keyed fields and of
// items, and further items.
func adoptTable(m *machine, l *thread) int {
	t, keyed, items := l.Get(1).(*table), int(l.Get(2).(number)), int(l.Get(3).(number))
	m.allocate(tableBytes + keyed*fieldBytes + items*elementBytes)
	for i := 4; i <= l.GetTop(); i++ {
		m.rawSet(t, number(items+i-3), l.Get(i))
	}
	return push(l, t)
}

// joinedBytesMin is the size from which the result of a concatenation is kept for the next one.
const joinedBytesMin = 256

// join concatenates the strings and numbers at some places of the stack. A loop of s = s .. x appends to one buffer, because the
// copies would count against the memory limit.
func (m *machine) join(l *thread, first, last int) str {
	size := 0
	for i := first; i <= last; i++ {
		if n, ok := l.Get(i).(number); ok {
			l.Replace(i, str(formatNumber(float64(n))))
		}
		size = min(size+len(l.Get(i).(str)), stringBytesMax+1)
	}
	b := m.joined
	if b != nil && size <= stringBytesMax && string(l.Get(first).(str)) == b.String() {
		first++
		if size > b.Cap() {
			m.allocate(2*b.Cap() + size - b.Len()) // as Grow does
		}
		m.work((size - b.Len()) / stepBytes)
	} else {
		m.allocateString(size)
		b = new(strings.Builder)
		if size >= joinedBytesMin {
			m.joined = b
		}
	}
	b.Grow(size - b.Len())
	for i := first; i <= last; i++ {
		b.WriteString(string(l.Get(i).(str)))
	}
	return str(b.String())
}

// concatenate joins its arguments from the right.
func concatenate(m *machine, l *thread) int {
	for top := l.GetTop(); top > 1; top = l.GetTop() {
		first := top
		for first > 1 && isText(l.Get(first)) && isText(l.Get(first-1)) {
			first--
		}
		if first == top {
			first--
			l.Push(m.concatenateObjects(l, l.Get(first), l.Get(top)))
		} else {
			l.Push(m.join(l, first, top))
		}
		l.Replace(first, l.Get(-1))
		l.SetTop(first)
	}
	return 1
}

func (m *machine) concatenateObjects(l *thread, a, b value) value {
	handler := metafield(a, "__concat")
	if handler == glua.LNil {
		handler = metafield(b, "__concat")
	}
	if handler == glua.LNil {
		if isText(a) {
			a = b
		}
		m.fail("attempt to concatenate a %s value", a.Type())
	}
	return apply(l, handler, a, b)
}

// stringOperators is the real metatable of strings. It does arithmetic because gopher-lua would read "010" as octal.
var stringOperators = constants(map[string]value{
	"__index": stringLibrary,
	"__add":   arithmetic("__add", func(a, b float64) float64 { return a + b }),
	"__sub":   arithmetic("__sub", func(a, b float64) float64 { return a - b }),
	"__mul":   arithmetic("__mul", func(a, b float64) float64 { return a * b }),
	"__div":   arithmetic("__div", func(a, b float64) float64 { return a / b }),
	"__mod":   arithmetic("__mod", func(a, b float64) float64 { return a - float64(math.Floor(a/b)*b) }),
	"__pow":   arithmetic("__pow", math.Pow),
	"__unm":   arithmetic("__unm", func(a, _ float64) float64 { return -a }),
})

func arithmetic(event string, operation func(a, b float64) float64) *function {
	return builtin(func(m *machine, l *thread) int {
		left, right := l.Get(1), l.Get(-1)
		a, isLeft := toNumber(left)
		b, isRight := toNumber(right)
		if isLeft && isRight {
			return push(l, number(operation(a, b)))
		}
		if handler := metafield(right, event); handler != glua.LNil {
			return push(l, apply(l, handler, left, right))
		}
		if isLeft {
			left = right
		}
		m.fail("attempt to perform arithmetic on a %s value", left.Type())
		return 0
	})
}
