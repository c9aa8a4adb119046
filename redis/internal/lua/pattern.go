package lua

import "strings"

const capturesMax = 32 // as in Lua

// Values of span.end that are no position.
const (
	unfinished   = -1
	positionOnly = -2 // the capture "()"
)

type span struct{ start, end int }

// matcher matches a Lua pattern (Lua 5.1 Reference Manual, section 5.4.1) by backtracking, and counts every step.
type matcher struct {
	m                *machine
	subject, pattern string
	isAnchored       bool

	span     // span is the position of the last match.
	captures []span
}

func newMatcher(m *machine, subject, pattern string) *matcher {
	pattern, isAnchored := strings.CutPrefix(pattern, "^")
	return &matcher{m: m, subject: subject, pattern: pattern, isAnchored: isAnchored}
}

// search finds the first match that starts at from or later.
func (p *matcher) search(from int) bool {
	for ; from <= len(p.subject); from++ {
		p.start, p.captures = from, p.captures[:0]
		if p.match(from, p.pattern, 0) {
			return true
		}
		if p.isAnchored {
			break
		}
	}
	return false
}

// match reports whether the rest of the pattern matches at a position. If so it sets p.end; if not, it leaves the captures alone.
func (p *matcher) match(at int, rest string, depth int) bool {
	p.m.nest(depth)
	for at >= 0 {
		p.m.work(1)
		switch {
		case rest == "" || rest == "$":
			p.end = at
			return rest == "" || at == len(p.subject)
		case rest[0] == '(':
			return p.open(at, rest[1:], depth+1)
		case rest[0] == ')':
			return p.close(at, rest[1:], depth+1)
		case strings.HasPrefix(rest, "%b"):
			if len(rest) < 4 {
				p.m.fail("unbalanced pattern")
			}
			at, rest = p.balanced(at, rest[2], rest[3]), rest[4:]
		case strings.HasPrefix(rest, "%f"):
			if !strings.HasPrefix(rest, "%f[") {
				p.m.fail("missing '[' after '%%f' in pattern")
			}
			var set string
			set, rest = p.cutClass(rest[2:])
			if inClass(set, p.byteAt(at-1)) || !inClass(set, p.byteAt(at)) {
				return false
			}
		case len(rest) > 1 && rest[0] == '%' && isDigit(rest[1]):
			at, rest = p.repeated(at, int(rest[1])-'1'), rest[2:]
		default:
			var class string
			class, rest = p.cutClass(rest)
			if rest != "" && strings.IndexByte("?*+-", rest[0]) >= 0 {
				return p.quantified(at, class, rest[0], rest[1:], depth+1)
			}
			if !p.accepts(at, class) {
				return false
			}
			at++
		}
	}
	return false
}

func (p *matcher) quantified(at int, class string, quantifier byte, rest string, depth int) bool {
	if quantifier == '-' {
		for ; !p.match(at, rest, depth); at++ {
			if !p.accepts(at, class) {
				return false
			}
		}
		return true
	}
	end := at
	for (quantifier != '?' || end == at) && p.accepts(end, class) {
		end++
	}
	if quantifier == '+' {
		at++
	}
	for ; end >= at; end-- {
		if p.match(end, rest, depth) {
			return true
		}
	}
	return false
}

func (p *matcher) open(at int, rest string, depth int) bool {
	count := len(p.captures)
	if count == capturesMax {
		p.m.fail("too many captures")
	}
	capture := span{at, unfinished}
	if strings.HasPrefix(rest, ")") {
		capture.end, rest = positionOnly, rest[1:]
	}
	p.captures = append(p.captures, capture)
	if p.match(at, rest, depth) {
		return true
	}
	p.captures = p.captures[:count]
	return false
}

func (p *matcher) close(at int, rest string, depth int) bool {
	i := len(p.captures) - 1
	for i >= 0 && p.captures[i].end != unfinished {
		i--
	}
	if i < 0 {
		p.m.fail("invalid pattern capture")
	}
	p.captures[i].end = at
	if p.match(at, rest, depth) {
		return true
	}
	p.captures[i].end = unfinished
	return false
}

// balanced returns the end of a text in balanced brackets, or -1.
func (p *matcher) balanced(at int, left, right byte) int {
	if at == len(p.subject) || p.subject[at] != left {
		return -1
	}
	for i, open := at+1, 1; i < len(p.subject); i++ {
		p.m.work(1)
		switch p.subject[i] {
		case right:
			open--
			if open == 0 {
				return i + 1
			}
		case left:
			open++
		}
	}
	return -1
}

// repeated returns the end of a copy of capture i, or -1.
func (p *matcher) repeated(at, i int) int {
	if i < 0 || i >= len(p.captures) || p.captures[i].end == unfinished {
		p.m.fail("invalid capture index")
	}
	c := p.captures[i]
	if c.end == positionOnly || !strings.HasPrefix(p.subject[at:], p.subject[c.start:c.end]) {
		return -1
	}
	return at + c.end - c.start
}

// cutClass splits a pattern after its first character class.
func (p *matcher) cutClass(pattern string) (class, rest string) {
	end := 1
	switch pattern[0] {
	case '%':
		end = 2
		if len(pattern) < end {
			p.m.fail("malformed pattern (ends with '%%')")
		}
	case '[':
		if strings.HasPrefix(pattern, "[^") {
			end++
		}
		for first := end; end < len(pattern) && (end == first || pattern[end] != ']'); end++ {
			if pattern[end] == '%' {
				end++
			}
		}
		end++
		if end > len(pattern) {
			p.m.fail("malformed pattern (missing ']')")
		}
	}
	return pattern[:end], pattern[end:]
}

func (p *matcher) byteAt(at int) byte {
	if at < 0 || at >= len(p.subject) {
		return 0
	}
	return p.subject[at]
}

func (p *matcher) accepts(at int, class string) bool {
	p.m.work(1 + len(class)/stepBytes)
	return at < len(p.subject) && inClass(class, p.subject[at])
}

func inClass(class string, c byte) bool {
	switch class[0] {
	case '.':
		return true
	case '%':
		return inNamedClass(class[1], c)
	case '[':
		set, isNegated := strings.CutPrefix(class[1:len(class)-1], "^")
		return inSet(set, c) != isNegated
	}
	return class[0] == c
}

func inSet(set string, c byte) bool {
	for found := false; set != ""; {
		switch {
		case len(set) > 1 && set[0] == '%':
			found, set = inNamedClass(set[1], c), set[2:]
		case len(set) > 2 && set[1] == '-':
			found, set = set[0] <= c && c <= set[2], set[3:]
		default:
			found, set = set[0] == c, set[1:]
		}
		if found {
			return true
		}
	}
	return false
}

// inNamedClass reports whether c is in a class such as %d. A capital letter names the complement.
func inNamedClass(name, c byte) bool {
	const lowerCase = 'a' - 'A'
	isLetter := (c|lowerCase)-'a' < 26
	var in bool
	switch name | lowerCase {
	case 'a':
		in = isLetter
	case 'c':
		in = c < ' ' || c == 0x7f
	case 'd':
		in = isDigit(c)
	case 'l':
		in = c-'a' < 26
	case 'p':
		in = c > ' ' && c < 0x7f && !isLetter && !isDigit(c)
	case 's':
		in = strings.IndexByte(spaces, c) >= 0
	case 'u':
		in = c-'A' < 26
	case 'w':
		in = isLetter || isDigit(c)
	case 'x':
		in = isDigit(c) || (c|lowerCase)-'a' < 6
	case 'z':
		in = c == 0
	default:
		return name == c
	}
	return in == (name >= 'a')
}

func isDigit(c byte) bool { return c-'0' < 10 }

// capture returns capture i, from 0. A pattern without captures has the whole match as its first.
func (p *matcher) capture(i int) value {
	c := p.span
	if i < len(p.captures) {
		c = p.captures[i]
	} else if i > 0 {
		p.m.fail("invalid capture index")
	}
	switch c.end {
	case unfinished:
		p.m.fail("unfinished capture")
	case positionOnly:
		return number(c.start + 1)
	}
	return str(p.subject[c.start:c.end])
}

func (p *matcher) pushCaptures(l *thread) int {
	count := max(len(p.captures), 1)
	for i := range count {
		l.Push(p.capture(i))
	}
	return count
}
