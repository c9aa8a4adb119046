package lua

import (
	"math"

	glua "github.com/yuin/gopher-lua"
)

// builtin returns a Lua function that all machines may share. f finds its arguments on l, pushes its results and returns
// their number.
func builtin(f func(m *machine, l *thread) int) *function {
	return &function{IsG: true, GFunction: func(l *thread) int { return f(l.Context().(*machine), l) }}
}

func push(l *thread, results ...value) int {
	for _, v := range results {
		l.Push(v)
	}
	return len(results)
}

// apply calls f and returns its first result.
func apply(l *thread, f value, args ...value) value {
	l.Push(f)
	l.Call(push(l, args...), 1)
	result := l.Get(-1)
	l.Pop(1)
	return result
}

// badArgument throws Lua's error for argument i of the running function.
func (m *machine) badArgument(l *thread, i int, why string) {
	name := "?"
	if frame, ok := l.GetStack(0); ok && lineAt(l, 1) > 0 {
		_, _ = l.GetInfo("n", frame, nil) // fails only for an unknown letter
		name = frame.Name
	}
	m.fail("bad argument #%d to '%s' (%s)", i, name, why)
}

func (m *machine) badType(l *thread, i int, want string) {
	got := "no value"
	if i <= l.GetTop() {
		got = l.Get(i).Type().String()
	}
	m.badArgument(l, i, want+" expected, got "+got)
}

func (m *machine) anyArg(l *thread, i int) value {
	if i > l.GetTop() {
		m.badArgument(l, i, "value expected")
	}
	return l.Get(i)
}

func (m *machine) tableArg(l *thread, i int) *table {
	t, ok := l.Get(i).(*table)
	if !ok {
		m.badType(l, i, "table")
	}
	return t
}

func (m *machine) stringArg(l *thread, i int) string {
	s, ok := toText(l.Get(i))
	if !ok {
		m.badType(l, i, "string")
	}
	return s
}

func (m *machine) numberArg(l *thread, i int) float64 {
	if s, ok := l.Get(i).(str); ok {
		m.work(len(s) / stepBytes)
	}
	n, ok := toNumber(l.Get(i))
	if !ok {
		m.badType(l, i, "number")
	}
	return n
}

// intArg clamps its result so that the sum of two fits in 32 bits.
func (m *machine) intArg(l *thread, i int) int {
	const most = math.MaxInt32 / 2
	return int(min(max(toInteger(m.numberArg(l, i)), -most), most))
}

func (m *machine) optionalInt(l *thread, i, otherwise int) int {
	if l.Get(i) == glua.LNil {
		return otherwise
	}
	return m.intArg(l, i)
}

func (m *machine) newBuffer() buffer { return buffer{meter: &m.meter} }
