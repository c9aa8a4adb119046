package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
)

func TestStandbyNeedsAnArchiveAndAPort(t *testing.T) {
	archive := "dir:" + filepath.Join(t.TempDir(), "archive")
	for want, flags := range map[string][]string{
		"requires -archive":  {"-has-standby"},
		"needs a fixed port": {"-has-standby", "-archive", archive, "-name", "n", "-bind", "127.0.0.1:0"},
	} {
		code, _, errOut := run(t, append([]string{"config", "show"}, flags...)...)
		if code != exit.Config || !strings.Contains(errOut, want) {
			t.Errorf("%q: got %d and %q, want a refusal with %q", flags, code, errOut, want)
		}
	}
}
