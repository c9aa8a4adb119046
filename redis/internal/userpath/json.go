package userpath

import (
	"bytes"
	"encoding/json"
)

// findInJSON returns the string or number at a path in the value with which b begins. An empty path is that value.
func findInJSON(b []byte, path string) []byte {
	if path == "" {
		return jsonScalar(b[:jsonLen(b)])
	}
	for before := byte('{'); len(b) > 0 && b[0] == before; before = ',' {
		var name, value []byte
		name, b = cutJSON(b[1:])
		if len(b) == 0 || b[0] != ':' {
			return nil
		}
		value, b = cutJSON(b[1:])
		if rest, ok := below(path, jsonScalar(name)); ok {
			if user := findInJSON(value, rest); user != nil {
				return user
			}
		}
	}
	return nil
}

// cutJSON splits b after its first value, and drops the white space around that.
func cutJSON(b []byte) (value, rest []byte) {
	b = trimSpace(b)
	n := jsonLen(b)
	return b[:n], trimSpace(b[n:])
}

func trimSpace(b []byte) []byte {
	for len(b) > 0 && b[0] <= ' ' {
		b = b[1:]
	}
	return b
}

// jsonLen returns the length of the value with which b begins; 0 if it does not end.
func jsonLen(b []byte) int {
	depth := 0
	for i := 0; i < len(b); i++ {
		switch c := b[i]; {
		case c == '"':
			n := jsonStringLen(b[i:])
			if n == 0 {
				return 0
			}
			i += n - 1
			if depth == 0 {
				return i + 1
			}
		case c == '{' || c == '[':
			depth++
		case depth == 0 && (c == ',' || c == '}' || c == ']' || c <= ' '):
			return i
		case c == '}' || c == ']':
			depth--
			if depth == 0 {
				return i + 1
			}
		}
	}
	if depth > 0 {
		return 0
	}
	return len(b)
}

// jsonStringLen is jsonLen for a string.
func jsonStringLen(b []byte) int {
	for end := 1; ; end++ {
		n := bytes.IndexByte(b[end:], '"')
		if n < 0 {
			return 0
		}
		end += n
		backslashes := 0
		for b[end-1-backslashes] == '\\' {
			backslashes++
		}
		if backslashes%2 == 0 {
			return end + 1
		}
	}
}

// jsonScalar returns the content of a string, or a number as it is written, so that no digit is lost. Other values give nil.
func jsonScalar(value []byte) []byte {
	switch {
	case len(value) == 0:
	case value[0] == '"' && bytes.IndexByte(value, '\\') < 0:
		return value[1 : len(value)-1]
	case value[0] == '"':
		var text string
		if json.Unmarshal(value, &text) == nil {
			return []byte(text)
		}
	case (value[0] == '-' || '0' <= value[0] && value[0] <= '9') && json.Valid(value):
		return value
	}
	return nil
}
