package usertext

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDecode(t *testing.T) {
	for name, text := range map[string]string{
		"UTF-8": "Zoë\r\n", "byte order mark": "\xef\xbb\xbfZoë\r\n", "UTF-16, little endian": "\xff\xfeZ\x00o\x00\xeb\x00\r\x00\n\x00",
		"UTF-16, big endian": "\xfe\xff\x00Z\x00o\x00\xeb\x00\r\x00\n",
	} {
		if got := string(Decode([]byte(text))); got != "Zoë\r\n" {
			t.Errorf("%s: %q", name, got)
		}
		if got, err := io.ReadAll(NewReader(strings.NewReader(text))); string(got) != "Zoë\r\n" || err != nil {
			t.Errorf("%s: read %q, %v", name, got, err)
		}
	}
	for _, text := range []string{"", "a", "\xef", "\xff\x00", "Zo\xeb", "a\x00"} {
		if got := string(Decode([]byte(text))); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestReadFileHasALimit(t *testing.T) {
	file := filepath.Join(t.TempDir(), "f")
	if err := os.WriteFile(file, []byte("12345"), 0o600); err != nil {
		t.Fatal(err)
	}
	if text, err := ReadFile(file, 5); string(text) != "12345" || err != nil {
		t.Errorf("%q, %v", text, err)
	}
	if _, err := ReadFile(file, 4); err == nil || !strings.Contains(err.Error(), "more than 4 bytes") {
		t.Errorf("a file beyond the limit: %v", err)
	}
}
