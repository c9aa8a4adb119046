package usertext

import (
	"fmt"
	"io"
	"os"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// bomDecoder returns a decoder for UTF-8 and UTF-16 with a byte order mark, as Notepad and PowerShell write them. It copies other text
// unchanged.
func bomDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// NewReader returns a reader of r's text as UTF-8 without a byte order mark.
func NewReader(r io.Reader) io.Reader { return transform.NewReader(r, bomDecoder()) }

// Decode returns text as UTF-8 without a byte order mark.
func Decode(text []byte) []byte {
	decoded, _, err := transform.Bytes(bomDecoder(), text)
	if err != nil {
		return text // unreachable: the decoders replace invalid input
	}
	return decoded
}

// ReadFile returns the decoded content of a file. It refuses files of more than sizeMax bytes, because the user has probably named
// the wrong file.
func ReadFile(name string, sizeMax int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, sizeMax+1))
	if err != nil {
		return nil, err
	}
	if int64(len(text)) > sizeMax {
		return nil, fmt.Errorf("%s has more than %d bytes: name the right file", name, sizeMax)
	}
	return Decode(text), nil
}
