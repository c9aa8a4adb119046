package lua

import (
	"slices"
	"strings"

	glua "github.com/yuin/gopher-lua"
)

var stringLibrary = constants(map[string]value{
	"byte":    builtin(stringByte),
	"char":    builtin(stringChar),
	"find":    builtin(stringFind),
	"format":  builtin(stringFormat),
	"gfind":   builtin(stringGMatch),
	"gmatch":  builtin(stringGMatch),
	"gsub":    builtin(stringGSub),
	"len":     builtin(func(m *machine, l *thread) int { return push(l, number(len(m.stringArg(l, 1)))) }),
	"lower":   transform(func(b []byte) { changeCase(b, 'A') }),
	"match":   builtin(stringMatch),
	"rep":     builtin(stringRep),
	"reverse": transform(slices.Reverse[[]byte]),
	"sub":     builtin(stringSub),
	"upper":   transform(func(b []byte) { changeCase(b, 'a') }),
})

// absolute turns a position that counts from the end into one that counts from 1.
func absolute(position int, s string) int {
	if position < 0 {
		return max(position+len(s)+1, 0)
	}
	return position
}

func substring(s string, first, last int) string {
	first, last = max(absolute(first, s), 1), min(absolute(last, s), len(s))
	if first > last {
		return ""
	}
	return s[first-1 : last]
}

func stringSub(m *machine, l *thread) int {
	return push(l, str(substring(m.stringArg(l, 1), m.intArg(l, 2), m.optionalInt(l, 3, -1))))
}

func stringByte(m *machine, l *thread) int {
	first := m.optionalInt(l, 2, 1)
	s := substring(m.stringArg(l, 1), first, m.optionalInt(l, 3, first))
	if len(s) > resultsMax {
		m.fail("stack overflow (string slice too long)")
	}
	m.work(len(s))
	for i := range len(s) {
		l.Push(number(s[i]))
	}
	return len(s)
}

func stringChar(m *machine, l *thread) int {
	b := m.newBuffer()
	for i := 1; i <= l.GetTop(); i++ {
		c := m.intArg(l, i)
		if c < 0 || c > 255 {
			m.badArgument(l, i, "invalid value")
		}
		b.addBytes(byte(c))
	}
	return push(l, str(b.bytes))
}

func stringRep(m *machine, l *thread) int {
	s, count := m.stringArg(l, 1), max(m.intArg(l, 2), 0)
	m.allocateString(int(min(int64(len(s))*int64(count), stringBytesMax+1)))
	return push(l, str(strings.Repeat(s, count)))
}

// transform returns a function that changes a copy of its argument.
func transform(change func([]byte)) *function {
	return builtin(func(m *machine, l *thread) int {
		b := m.newBuffer()
		b.add(m.stringArg(l, 1))
		change(b.bytes)
		return push(l, str(b.bytes))
	})
}

// changeCase changes the case of the ASCII letters whose alphabet starts at a.
func changeCase(text []byte, a byte) {
	for i, c := range text {
		if c-a < 26 {
			text[i] ^= 'a' - 'A'
		}
	}
}

// searchArgs returns the arguments of find and match.
func (m *machine) searchArgs(l *thread) (subject, pattern string, from int) {
	subject, pattern = m.stringArg(l, 1), m.stringArg(l, 2)
	return subject, pattern, min(max(absolute(m.optionalInt(l, 3, 1), subject)-1, 0), len(subject))
}

func stringFind(m *machine, l *thread) int {
	subject, pattern, from := m.searchArgs(l)
	if glua.LVAsBool(l.Get(4)) || !strings.ContainsAny(pattern, "^$*+?.([%-") {
		if start := m.index(subject, pattern, from); start >= 0 {
			return push(l, number(start+1), number(start+len(pattern)))
		}
		return push(l, glua.LNil)
	}
	p := newMatcher(m, subject, pattern)
	if !p.search(from) {
		return push(l, glua.LNil)
	}
	push(l, number(p.start+1), number(p.end))
	if len(p.captures) == 0 {
		return 2
	}
	return 2 + p.pushCaptures(l)
}

// index is strings.Index from an offset. It compares long patterns itself, because that can take quadratic time.
func (m *machine) index(subject, pattern string, from int) int {
	head := pattern[:min(len(pattern), 32)]
	for ; from <= len(subject); from++ {
		i := strings.Index(subject[from:], head)
		if i < 0 {
			break
		}
		from += i
		if strings.HasPrefix(subject[from:], pattern) {
			return from
		}
		m.work(1 + len(pattern)/stepBytes)
	}
	return -1
}

func stringMatch(m *machine, l *thread) int {
	subject, pattern, from := m.searchArgs(l)
	if p := newMatcher(m, subject, pattern); p.search(from) {
		return p.pushCaptures(l)
	}
	return push(l, glua.LNil)
}

func stringGMatch(m *machine, l *thread) int {
	m.allocate(tableBytes)
	p, from := &matcher{m: m, subject: m.stringArg(l, 1), pattern: m.stringArg(l, 2)}, 0 // ^ is no anchor here
	return push(l, builtin(func(_ *machine, l *thread) int {
		if !p.search(from) {
			return 0
		}
		from = max(p.end, p.start+1)
		return p.pushCaptures(l)
	}))
}

func stringGSub(m *machine, l *thread) int {
	subject, replacement := m.stringArg(l, 1), l.Get(3)
	p, most := newMatcher(m, subject, m.stringArg(l, 2)), m.optionalInt(l, 4, len(subject)+1)
	if kind := replacement.Type(); !isText(replacement) && kind != glua.LTFunction && kind != glua.LTTable {
		m.badArgument(l, 3, "string/function/table expected")
	}
	b := m.newBuffer()
	count, copied := 0, 0
	for from := 0; count < most && p.search(from); from = max(p.end, p.start+1) {
		b.add(subject[copied:p.start])
		p.replace(l, &b, replacement)
		count, copied = count+1, p.end
		if p.isAnchored {
			break
		}
	}
	b.add(subject[copied:])
	return push(l, str(b.bytes), number(count))
}

// replace adds what gsub puts in place of the match.
func (p *matcher) replace(l *thread, b *buffer, replacement value) {
	var result value
	switch r := replacement.(type) {
	case *table:
		result = p.m.get(l, r, p.capture(0))
	case *function:
		l.Push(r)
		l.Call(p.pushCaptures(l), 1)
		result = l.Get(-1)
		l.Pop(1)
	default:
		p.expand(b, describe(r))
		return
	}
	switch text, ok := toText(result); {
	case ok:
		b.add(text)
	case glua.LVIsFalse(result):
		b.add(p.subject[p.start:p.end])
	default:
		p.m.fail("invalid replacement value (a %s)", result.Type())
	}
}

// expand adds a template in which %0 to %9 stand for the match and its captures.
func (p *matcher) expand(b *buffer, template string) {
	for {
		plain, rest, found := strings.Cut(template, "%")
		b.add(plain)
		switch {
		case !found:
			return
		case rest == "":
			b.addBytes(0) // Lua 5.1 reads the string's terminator
			return
		case rest[0] == '0':
			b.add(p.subject[p.start:p.end])
		case isDigit(rest[0]):
			b.add(describe(p.capture(int(rest[0] - '1'))))
		default:
			b.addBytes(rest[0])
		}
		template = rest[1:]
	}
}
