package lua

import (
	"fmt"
	"math"
	"strings"
)

// directive is a conversion of C's printf, such as %-8.3f.
type directive struct {
	flags     string
	width     int
	precision int // -1 if absent
	verb      byte
}

func stringFormat(m *machine, l *thread) int {
	b, format, arg := m.newBuffer(), m.stringArg(l, 1), 1
	for {
		plain, rest, found := strings.Cut(format, "%")
		b.add(plain)
		if !found {
			return push(l, str(b.bytes))
		}
		if strings.HasPrefix(rest, "%") {
			b.add("%")
			format = rest[1:]
			continue
		}
		arg++
		if arg > l.GetTop() {
			m.badArgument(l, arg, "no value")
		}
		var d directive
		d, format = m.cutDirective(rest)
		switch d.verb {
		case 'c':
			b.add(d.pad(string([]byte{byte(m.intArg(l, arg))})))
		case 'd', 'i':
			b.add(fmt.Sprintf(d.inGo('d'), toInteger(m.numberArg(l, arg))))
		case 'o', 'u', 'x', 'X':
			b.add(d.unsigned(m.numberArg(l, arg)))
		case 'e', 'E', 'f', 'g', 'G':
			b.add(d.float(m.numberArg(l, arg)))
		case 'q':
			addQuoted(&b, m.stringArg(l, arg))
		case 's':
			s := m.stringArg(l, arg)
			if d.precision >= 0 {
				s = s[:min(len(s), d.precision)]
			}
			b.add(d.pad(s))
		default:
			m.fail("invalid option '%%%c' to 'format'", d.verb)
		}
	}
}

// cutDirective reads what follows a %. As in Lua, width and precision have at most two digits.
func (m *machine) cutDirective(format string) (d directive, rest string) {
	rest = strings.TrimLeft(format, "-+ #0")
	d.flags = format[:len(format)-len(rest)]
	if len(d.flags) > 5 {
		m.fail("invalid format (repeated flags)")
	}
	digits := func() (n int) {
		for count := 0; rest != "" && isDigit(rest[0]); count++ {
			if count == 2 {
				m.fail("invalid format (width or precision too long)")
			}
			n, rest = 10*n+int(rest[0]-'0'), rest[1:]
		}
		return n
	}
	d.width, d.precision = digits(), -1
	if strings.HasPrefix(rest, ".") {
		rest = rest[1:]
		d.precision = digits()
	}
	if rest == "" {
		m.fail("invalid option '%%' to 'format'")
	}
	d.verb = rest[0]
	return d, rest[1:]
}

// inGo returns the directive for package fmt.
func (d directive) inGo(verb byte) string {
	format := "%" + d.flags
	if d.width > 0 {
		format += fmt.Sprint(d.width)
	}
	if d.precision >= 0 {
		format += fmt.Sprint(".", d.precision)
	}
	return format + string(rune(verb))
}

// pad counts bytes, where fmt counts characters.
func (d directive) pad(s string) string {
	padding := strings.Repeat(" ", max(d.width-len(s), 0))
	if strings.Contains(d.flags, "-") {
		return s + padding
	}
	return padding + s
}

func (d directive) unsigned(n float64) string {
	if d.verb == 'u' {
		d.verb = 'd'
	}
	d.flags = strings.ReplaceAll(strings.ReplaceAll(d.flags, "+", ""), " ", "")
	return fmt.Sprintf(d.inGo(d.verb), toUnsigned(n))
}

func (d directive) float(n float64) string {
	if math.IsInf(n, 0) || math.IsNaN(n) {
		return d.pad(formatNumber(n))
	}
	if d.precision < 0 {
		d.precision = 6
	}
	return fmt.Sprintf(d.inGo(d.verb), n)
}

func addQuoted(b *buffer, s string) {
	b.add(`"`)
	for i := range len(s) {
		switch c := s[i]; c {
		case '"', '\\', '\n':
			b.addBytes('\\', c)
		case '\r':
			b.add(`\r`)
		case 0:
			b.add(`\000`)
		default:
			b.addBytes(c)
		}
	}
	b.add(`"`)
}
