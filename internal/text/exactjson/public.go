package exactjson

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Marshal is like [json.Marshal], but returns the public form. A [json.RawMessage] in v is taken to be in the wire form.
func Marshal(v any) ([]byte, error) {
	document, err := MarshalWire(v)
	return Public(document), err
}

// stringToken matches a JSON string, with the colon that follows it if it is a key.
var stringToken = regexp.MustCompile(`"(?:[^"\\]|\\.)*":?`)

// Public converts a compact document from the wire form to the public form. It also escapes the characters that a terminal does not
// show or would obey, such as C1 controls and changes of the direction of text.
func Public(document []byte) []byte {
	if bytes.Contains(document, []byte(mark)) {
		document = stringToken.ReplaceAllFunc(document, publicString)
	}
	escaped := make([]byte, 0, len(document))
	for _, r := range string(document) {
		if r < ' ' || unicode.IsPrint(r) { // a character below the space can only be white space between values
			escaped = utf8.AppendRune(escaped, r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			escaped = fmt.Appendf(escaped, `\u%04x`, unit)
		}
	}
	return escaped
}

func publicString(token []byte) []byte {
	if !bytes.HasPrefix(token, []byte(`"`+mark)) || bytes.HasSuffix(token, []byte(":")) {
		return token
	}
	marked := string(token[1 : len(token)-1])
	switch text := decode(marked); {
	case text == marked:
		return token
	case utf8.ValidString(text):
		quoted, _ := json.Marshal(text) // it cannot fail for a string
		return quoted
	default:
		return fmt.Appendf(nil, `{"hex":"%x"}`, text)
	}
}
