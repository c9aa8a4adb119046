package userpath

import "bytes"

// PHP's serialize() writes
//
//	N;  b:1;  i:42;  d:0.5;  r:3;  R:3;        null, boolean, integer, float, references
//	s:3:"ann";  E:8:"Role:Ops";                string and enum case, with their length in bytes
//	a:1:{KEY VAL}  O:4:"User":1:{KEY VAL}      array and object, with their number of members
//	C:4:"User":3:{abc}                         object in a format of its own, with its length in bytes
//
// By default a session is name|VALUE for each variable. With session.serialize_handler=php_serialize it is one array.

// phpDepthMax bounds the recursion. A session that is nested deeper before its user has none.
const phpDepthMax = 128

// findInPHP returns the string or integer at a path in a session or a serialized value.
func findInPHP(b []byte, path string) []byte {
	if text, ok := bytes.CutPrefix(b, []byte("s:")); ok { // Laravel serializes its encoded session once more
		r := phpReader{rest: text}
		text = r.quoted(';')
		if !r.failed {
			b = text
		}
		if bytes.HasPrefix(b, []byte("{")) {
			return findInJSON(b, path)
		}
	}
	r := phpReader{rest: b}
	if bytes.HasPrefix(b, []byte("a:")) {
		if user := r.value(path, true, 0); user != nil || !r.failed {
			return user
		}
		r = phpReader{rest: b} // it is the name of a variable
	}
	for len(r.rest) > 0 {
		rest, wanted := below(path, r.upTo('|'))
		if user := r.value(rest, wanted, 0); user != nil {
			return user
		}
	}
	return nil
}

// phpReader reads serialized values. After a failure nothing is left to read.
type phpReader struct {
	rest   []byte
	failed bool
}

// value reads a value. If it is wanted, it stops at the string or integer at the path in it, and returns that.
func (r *phpReader) value(path string, wanted bool, depth int) []byte {
	head := r.take(2)
	if r.failed || depth > phpDepthMax {
		return r.fail()
	}
	var scalar []byte
	switch string(head) {
	case "N;":
	case "b:", "d:", "r:", "R:":
		r.upTo(';')
	case "i:":
		scalar = r.upTo(';')
	case "s:":
		scalar = r.quoted(';')
	case "E:":
		r.quoted(';')
	case "C:":
		r.quoted(':')
		r.enclosed('{', '}')
	case "O:":
		r.quoted(':')
		fallthrough
	case "a:":
		return r.members(path, wanted && path != "", depth+1)
	default:
		return r.fail()
	}
	if r.failed || !wanted || path != "" {
		return nil
	}
	return scalar
}

// members is value for the members of an array or object.
func (r *phpReader) members(path string, wanted bool, depth int) []byte {
	count := r.number()
	r.expect('{')
	for ; count > 0 && !r.failed; count-- {
		name := r.value("", true, depth)
		if len(name) > 0 && name[0] == 0 { // a private or protected property: \0Class\0name
			name = name[bytes.LastIndexByte(name, 0)+1:]
		}
		rest, ok := below(path, name)
		if user := r.value(rest, wanted && ok, depth); user != nil {
			return user
		}
	}
	r.expect('}')
	return nil
}

// quoted reads a length, a string of that length in quotes, and the given byte.
func (r *phpReader) quoted(after byte) []byte {
	text := r.enclosed('"', '"')
	r.expect(after)
	return text
}

// enclosed reads a length, and that many bytes between two delimiters.
func (r *phpReader) enclosed(first, last byte) []byte {
	n := r.number()
	r.expect(first)
	text := r.take(n)
	r.expect(last)
	return text
}

// number reads a length or count, and the colon after it.
func (r *phpReader) number() (n int) {
	for _, c := range r.upTo(':') {
		n = 10*n + int(c-'0')
		if c < '0' || c > '9' || n > len(r.rest) {
			r.fail()
			return 0
		}
	}
	return n
}

func (r *phpReader) upTo(end byte) []byte {
	text := r.take(bytes.IndexByte(r.rest, end))
	r.expect(end)
	return text
}

func (r *phpReader) expect(c byte) {
	if got := r.take(1); len(got) == 0 || got[0] != c {
		r.fail()
	}
}

func (r *phpReader) take(n int) (text []byte) {
	if n < 0 || n > len(r.rest) {
		return r.fail()
	}
	text, r.rest = r.rest[:n], r.rest[n:]
	return text
}

func (r *phpReader) fail() []byte {
	r.rest, r.failed = nil, true
	return nil
}
