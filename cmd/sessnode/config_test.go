package main

import (
	"os"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/serve"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/service"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/settings"
)

// The example in the repository, which the packages install, is the one that the command prints. It names every setting, and what it
// shows is accepted.
func TestExampleSettings(t *testing.T) {
	const file = "../../examples/sessnode.toml"
	for _, example := range []string{file, "../../examples/proxy.toml"} {
		if code, mistakes, _ := run(t, "config", "check", example); code != exit.OK {
			t.Errorf("%s has mistakes: %s", example, mistakes)
		}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	code, printed, _ := run(t, "config", "example")
	if diff := cmp.Diff(printed, string(text)); code != exit.OK || diff != "" {
		t.Errorf("exit code %d; 'sessnode config example > examples/sessnode.toml' gives (-want +got):\n%s", code, diff)
	}
	flags := cli.NewFlags("serve")
	new(serve.Options).Define(flags)
	missing := map[string]bool{}
	for _, name := range cli.FlagNames(flags) {
		missing[name] = name != service.ConfigFlag
	}
	entries, mistakes := settings.Parse(regexp.MustCompile(`(?m)^#([a-z-]+ = )`).ReplaceAll(text, []byte("$1")), flags)
	for _, m := range mistakes {
		t.Error(m)
	}
	for _, e := range entries {
		missing[e.Name] = false
		if err := flags.Set(e.Name, e.Value); err != nil {
			t.Errorf("line %d: %v", e.Line, err)
		}
	}
	for name, is := range missing {
		if is {
			t.Errorf("the example does not name %s", name)
		}
	}
}
