package redis_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// All files of an example together have at most 30 lines, but for lists of packages and what only tests need. The page of
// devices and its worker add at most 40.
func TestExamplesAreShort(t *testing.T) {
	lines := map[string]int{}
	for _, pattern := range []string{"*/*.js", "*/*.php", "*/*.ini", "*/*.py", "*/*.ru", "go/*/*.go"} {
		paths, err := filepath.Glob(pattern)
		if err != nil || len(paths) == 0 {
			t.Errorf("%s: %d files, %v", pattern, len(paths), err)
		}
		for _, path := range paths {
			if strings.HasSuffix(path, "_test.go") {
				continue
			}
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			part := filepath.Dir(path)
			if strings.Contains(path, "devices") {
				part += "/devices"
			}
			lines[part] += bytes.Count(text, []byte("\n"))
		}
	}
	for dir, n := range lines {
		linesMax := 30
		if strings.HasSuffix(dir, "/devices") {
			linesMax = 40
		}
		if n > linesMax {
			t.Errorf("%s has %d lines, want at most %d", dir, n, linesMax)
		}
	}
}
