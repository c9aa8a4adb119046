package lua

import (
	"sort"

	glua "github.com/yuin/gopher-lua"
)

var tableLibrary = constants(map[string]value{
	"concat":   builtin(tableConcat),
	"foreach":  builtin(tableForEach),
	"foreachi": builtin(tableForEachElement),
	"getn":     builtin(func(m *machine, l *thread) int { return push(l, number(length(m.tableArg(l, 1)))) }),
	"insert":   builtin(tableInsert),
	"maxn":     builtin(tableMaxN),
	"remove":   builtin(tableRemove),
	"sort":     builtin(tableSort),
})

func tableConcat(m *machine, l *thread) int {
	t, separator := m.tableArg(l, 1), ""
	if l.Get(2) != glua.LNil {
		separator = m.stringArg(l, 2)
	}
	b := m.newBuffer()
	for i, last := m.optionalInt(l, 3, 1), m.optionalInt(l, 4, length(t)); i <= last; i++ {
		text, ok := toText(element(t, i))
		if !ok {
			m.fail("invalid value (%s) at index %d in table for 'concat'", element(t, i).Type(), i)
		}
		b.add(text)
		if i < last {
			b.add(separator)
		}
	}
	return push(l, str(b.bytes))
}

func tableForEach(m *machine, l *thread) int {
	for key, v := range m.fields(m.tableArg(l, 1)) {
		if result := apply(l, l.Get(2), key, v); result != glua.LNil {
			return push(l, result)
		}
	}
	return 0
}

func tableForEachElement(m *machine, l *thread) int {
	t := m.tableArg(l, 1)
	for i := range length(t) {
		m.work(1)
		if result := apply(l, l.Get(2), number(i+1), element(t, i+1)); result != glua.LNil {
			return push(l, result)
		}
	}
	return 0
}

func tableInsert(m *machine, l *thread) int {
	t := m.tableArg(l, 1)
	at := length(t) + 1
	switch l.GetTop() {
	case 2:
	case 3:
		end := at
		at = m.intArg(l, 2)
		for i := end; i > at; i-- {
			m.rawSet(t, number(i), element(t, i-1))
		}
	default:
		m.fail("wrong number of arguments to 'insert'")
	}
	m.rawSet(t, number(at), l.Get(-1))
	return 0
}

func tableMaxN(m *machine, l *thread) int {
	var most number
	for key := range m.fields(m.tableArg(l, 1)) {
		if n, ok := key.(number); ok {
			most = max(most, n)
		}
	}
	return push(l, most)
}

func tableRemove(m *machine, l *thread) int {
	t := m.tableArg(l, 1)
	last := length(t)
	at := m.optionalInt(l, 2, last)
	if at < 1 || at > last {
		return 0
	}
	removed := element(t, at)
	for ; at < last; at++ {
		m.rawSet(t, number(at), element(t, at+1))
	}
	m.rawSet(t, number(last), glua.LNil)
	return push(l, removed)
}

func tableSort(m *machine, l *thread) int {
	s := sorter{m, l, m.tableArg(l, 1), l.Get(2)}
	if s.less != glua.LNil && s.less.Type() != glua.LTFunction {
		m.badType(l, 2, "function")
	}
	sort.Sort(s)
	return 0
}

// sorter sorts a table in place.
type sorter struct {
	m    *machine
	l    *thread
	t    *table
	less value // a function, or nil for the operator <
}

func (s sorter) Len() int { return length(s.t) }

func (s sorter) Less(i, j int) bool {
	s.m.work(1)
	a, b := element(s.t, i+1), element(s.t, j+1)
	if s.less == glua.LNil {
		return s.l.LessThan(a, b)
	}
	return glua.LVAsBool(apply(s.l, s.less, a, b))
}

func (s sorter) Swap(i, j int) {
	a, b := element(s.t, i+1), element(s.t, j+1)
	s.m.rawSet(s.t, number(i+1), b)
	s.m.rawSet(s.t, number(j+1), a)
}
