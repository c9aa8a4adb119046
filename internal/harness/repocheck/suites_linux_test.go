package repocheck

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/sessnode/sessnode/internal/harness/testenv"
)

// TestSuitesResume runs the functions of make test-all on the suites of a small repository.
func TestSuitesResume(t *testing.T) {
	testenv.Slow(t)
	for _, program := range []string{"bash", "git"} {
		testenv.Program(t, program, program)
	}
	testenv.Program(t, "setsid", "util-linux")
	functions, err := os.ReadFile(filepath.Join(root, ".ci", "suites"))
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Files: []string{filepath.Join("testdata", "suites.txtar")},
		Setup: func(env *testscript.Env) error {
			return os.WriteFile(filepath.Join(env.WorkDir, "suites"), functions, 0o644)
		},
	})
}
