package main

import (
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// writeModule creates a module with one library package and one command.
func writeModule(t *testing.T, library, command string) string {
	t.Helper()
	return writeFiles(t, map[string]string{"lib/lib.go": library, "cmd/m/main.go": command})
}

// writeFiles creates a module with the given files.
func writeFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	files["go.mod"] = "module example.org/m\n\ngo 1.26.0\n"
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestSourceBreaks(t *testing.T) {
	const library = "package lib\n\ntype Config struct{ Size int }\n\nfunc Open(name string) error { return nil }\n"
	const command = "package main\n\ntype report struct {\n\tTotal int `json:\"total\"`\n\tNames []string `json:\"names,omitempty\"`\n}\n\nfunc main() { _ = report{} }\n"
	for _, test := range []struct {
		name, library, command string
		want                   []string
	}{
		{"nothing changed", library, command, nil},
		{"something is new", library + "\nfunc Close() {}\n", command + "\ntype other struct{ A int `json:\"a\"` }\n", nil},
		{
			"a function wants more, a field is gone",
			"package lib\n\ntype Config struct{}\n\nfunc Open(name string, size int) error { return nil }\n", command,
			[]string{
				"example.org/m/lib: Config.Size: removed",
				"example.org/m/lib: Open: changed from func(string) error to func(string, int) error",
			},
		},
		{
			"a document is renamed", library,
			"package main\n\ntype summary struct {\n\tTotal int `json:\"total\"`\n\tNames []string `json:\"names\"`\n}\n\nfunc main() { _ = summary{} }\n",
			nil,
		},
		{
			"a document changes", library,
			"package main\n\ntype report struct {\n\tTotal string `json:\"total\"`\n\tNames []string `json:\"who\"`\n}\n\nfunc main() { _ = report{} }\n",
			[]string{"JSON of example.org/m/cmd/m.report: names is gone", "JSON of example.org/m/cmd/m.report: total was a number, is a string"},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			was, err := load("off", writeModule(t, library, command))
			if err != nil {
				t.Fatal(err)
			}
			is, err := load("off", writeModule(t, test.library, test.command))
			if err != nil {
				t.Fatal(err)
			}
			got := sourceBreaks(was, is)
			slices.Sort(got)
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

// A type may move to an internal package behind an alias, but must keep its fields and methods.
func TestMovedTypes(t *testing.T) {
	const key = "type Key struct{ Size int }\n\nfunc (k Key) Next() Key { return k }\n"
	const user = "package user\n\nimport \"example.org/m/lib\"\n\nfunc Open(lib.Key) {}\n"
	was, err := load("off", writeFiles(t, map[string]string{"lib/lib.go": "package lib\n\n" + key, "user/user.go": user}))
	if err != nil {
		t.Fatal(err)
	}
	for moved, want := range map[string][]string{
		key:                   nil,
		"type Key struct{}\n": {"example.org/m/lib: Key.Next: removed", "example.org/m/lib: Key.Size: removed"},
	} {
		is, err := load("off", writeFiles(t, map[string]string{
			"internal/keys/keys.go": "package keys\n\n" + moved, "user/user.go": user,
			"lib/lib.go": "package lib\n\nimport \"example.org/m/internal/keys\"\n\ntype Key = keys.Key\n",
		}))
		if err != nil {
			t.Fatal(err)
		}
		got := sourceBreaks(was, is)
		slices.Sort(got)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s-want +got:\n%s", moved, diff)
		}
	}
}

// An internal package may move, although the API mentions its types.
func TestMovedInternalPackage(t *testing.T) {
	versionWith := func(dir string) map[string]*types.Package {
		packages, err := load("off", writeFiles(t, map[string]string{
			dir + "/keys.go": "package keys\n\ntype Key struct{}\n",
			"lib/lib.go":     "package lib\n\nimport \"example.org/m/" + dir + "\"\n\ntype Key = keys.Key\n\nfunc Open(*keys.Key) {}\n",
		}))
		if err != nil {
			t.Fatal(err)
		}
		return packages
	}
	if got := sourceBreaks(versionWith("internal/keys"), versionWith("internal/store/keys")); len(got) > 0 {
		t.Errorf("got the breaks %q, want none", got)
	}
}

func TestFactBreaks(t *testing.T) {
	was := facts{"flag -a": "default 1", "flag -b": "default 2", "flag -c": "default 3"}
	is := facts{"flag -a": "default 1", "flag -c": "default 4", "flag -d": "default 5"}
	want := []string{"flag -b: gone", `flag -c: was "default 3", is "default 4"`}
	if diff := cmp.Diff(want, factBreaks(was, is)); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestExceptions(t *testing.T) {
	all, err := parseExceptions(`# why
v0.2: -b is gone, and x ends with 64.
	It never worked, and crashes end with 2.
	check: flag -b: gone
	check: exit code of *: was "2", is "64"

v0.3: Something was changed back.
	A reason.
	check: never seen

v0.3: Something else has changed.
	A reason.
	check: none
`)
	if err != nil {
		t.Fatal(err)
	}
	left, unused := all.apply([]string{"flag -b: gone", `exit code of x: was "2", is "64"`, `exit code of x: was "2", is "65"`})
	if diff := cmp.Diff([]string{`exit code of x: was "2", is "65"`}, left); diff != "" {
		t.Errorf("left, -want +got:\n%s", diff)
	}
	if diff := cmp.Diff([]string{"never seen"}, unused); diff != "" {
		t.Errorf("unused, -want +got:\n%s", diff)
	}
	for lack, text := range map[string]string{
		"release": "-b is gone.\n\tA reason.\n\tcheck: none\n",
		"title":   "\tA reason.\n\tcheck: none\n",
		"reason":  "v0.2: -b is gone.\n\tcheck: none\nv0.2: -c is gone.\n\tA reason.\n\tcheck: none\n",
		"check":   "v0.2: -b is gone.\n\tA reason.\n",
	} {
		if _, err := parseExceptions(text); err == nil {
			t.Errorf("%q has no %s, and is accepted", text, lack)
		}
	}
	if _, err := readExceptions("exceptions.txt"); err != nil {
		t.Error(err)
	}
}

func TestReleasedExceptionsExcuseNothing(t *testing.T) {
	const before = "v0.2: -a and -b have changed.\n\tA reason.\n\tcheck: flag -a: *\n\tcheck: flag -b: *\n"
	released, err := parseExceptions(before)
	if err != nil {
		t.Fatal(err)
	}
	all, err := parseExceptions(before + "v0.3: -b has changed again, and so has -c.\n\tA reason.\n\tcheck: flag -b: *\n\tcheck: flag -c: *\n")
	if err != nil {
		t.Fatal(err)
	}
	left, unused := all.without(released).apply([]string{"flag -a: gone", "flag -b: gone"})
	if diff := cmp.Diff([]string{"flag -a: gone"}, left); diff != "" {
		t.Errorf("left, -want +got:\n%s", diff)
	}
	if diff := cmp.Diff([]string{"flag -c: *"}, unused); diff != "" {
		t.Errorf("unused, -want +got:\n%s", diff)
	}
}

func TestHelp(t *testing.T) {
	const help = `DESCRIPTION
  what it does

SUBCOMMANDS
  run     break a cluster
  judge   judge a history

FLAGS
  -json=false           print JSON
  -key-file FILE        FILE with the key
  -node 127.0.0.1:7946  ADDRESS of a node
  -timeout 5s           how long to wait for an answer
`
	if diff := cmp.Diff([]string{"run", "judge"}, subcommandsIn(help)); diff != "" {
		t.Errorf("commands, -want +got:\n%s", diff)
	}
	want := map[string]string{"json": "default false", "key-file": "default none", "node": "default 127.0.0.1:7946", "timeout": "default 5s"}
	if diff := cmp.Diff(want, flagsIn(help)); diff != "" {
		t.Errorf("flags, -want +got:\n%s", diff)
	}
}
