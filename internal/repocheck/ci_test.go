package repocheck

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/internal/testenv"
)

// A failure or a time limit ends the run. SECONDS, bash's clock, is an ordinary variable once it was unset, so it advances only when set.
func TestCIEndsAtAFailure(t *testing.T) {
	t.Chdir(root)
	for _, test := range []struct {
		name, script string
		code         int
	}{
		{"success", "background a true; step 1 true; await a", 0},
		{"a failed step", "step 1 false", 1},
		{"a failure in the background", "background a false; step 1 true; await a", 1},
		{"a job at the limit of the run", "SECONDS=4799; background a sleep 60; await a", 124},
		{"a step at the limit of the run", "SECONDS=4799; step 5 sleep 60", 124},
		{"no time is left", "SECONDS=4800; step 5 true", 124},
	} {
		if code, said := bash(t, os.Getenv("PATH"), "unset SECONDS; SECONDS=0; "+test.script+"; true"); code != test.code {
			t.Errorf("%s: exit code %d, want %d:\n%s", test.name, code, test.code, said)
		}
	}
}

// A failed step leaves no process of a background job behind.
func TestCIStopsBackgroundJobs(t *testing.T) {
	t.Chdir(root)
	const script = `mkfifo "$HOME/pipe"
		background a sh -c 'sleep 600 >"$HOME/pipe" & wait'
		exec 3<"$HOME/pipe"
		stop_background
		timeout 60 cat <&3` // ends when sleep has closed the pipe
	if code, said := bash(t, os.Getenv("PATH"), script); code != 0 {
		t.Errorf("exit code %d, want 0:\n%s", code, said)
	}
}

// Only missing packages are installed, all at once, and CI fails if that is not possible.
func TestCIInstallsPackages(t *testing.T) {
	t.Chdir(root)
	const dpkgQuery = `[ "$4" = present ] && printf installed`
	for _, test := range []struct {
		name, packages, aptGet string
		code                   int
		want                   string
	}{
		{"nothing is missing", "present shell:bash", "echo called; exit 100", 0, ""},
		{"two are missing", "one present two:absent", `case "$*" in *install*) shift 6; echo "$@"; esac`, 0, "one two\n"},
		{"apt-get fails", "present one", "exit 100", 1, "cannot install what the tests need; as root, run: apt-get install one\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir() // all of PATH, so that the real apt-get is out of reach
			for tool, debianPackage := range map[string]string{"bash": "bash", "dirname": "coreutils", "env": "coreutils"} {
				if err := os.Symlink(linuxProgram(t, tool, debianPackage), filepath.Join(dir, tool)); err != nil {
					t.Fatal(err)
				}
			}
			for name, does := range map[string]string{"apt-get": test.aptGet, "dpkg-query": dpkgQuery, "id": "echo 0"} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+does+"\n"), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			if code, said := bash(t, dir, ".ci/debian-packages "+test.packages); code != test.code || said != test.want {
				t.Errorf("got exit code %d and %q, want %d and %q", code, said, test.code, test.want)
			}
		})
	}
}

// Every suite in the Makefile runs in CI or in test-all.
func TestEverySuiteRuns(t *testing.T) {
	t.Chdir(root)
	makefile, err := os.ReadFile("Makefile")
	if err != nil {
		t.Fatal(err)
	}
	var called []string
	for _, script := range []string{".ci/run", ".ci/test-all"} {
		text, err := os.ReadFile(script)
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range regexp.MustCompile(`(?m)^\t*(step|background|suite) .*`).FindAllString(string(text), -1) {
			called = append(called, strings.Fields(line)...)
		}
	}
	suites := []string{"format", "vet", "modules", "lint", "cross", "test", "race-in-process", "race-processes", "fuzz", "vuln", "compat",
		"chaos-ci", "chaos-guard", "chaos-mutants"}
	for _, target := range regexp.MustCompile(`(?m)^([a-z-]+-test):`).FindAllStringSubmatch(string(makefile), -1) {
		suites = append(suites, target[1])
	}
	for _, suite := range suites {
		if !slices.Contains(called, suite) {
			t.Errorf("neither .ci/run nor make test-all runs make %s", suite)
		}
	}
}

// bash runs a script that may use what .ci/run defines, and returns its exit code and all that it printed.
func bash(t *testing.T, path, script string) (code int, said string) {
	t.Helper()
	shell := linuxProgram(t, "bash", "bash")
	for _, file := range []string{".ci/run", ".ci/debian-packages"} {
		if _, err := os.Stat(file); err != nil { // so that the go command knows that the test depends on it
			t.Fatal(err)
		}
	}
	var out bytes.Buffer
	cmd := exec.Command(shell, "-c", "source .ci/run\n"+script)
	cmd.Env = []string{"PATH=" + path, "HOME=" + t.TempDir()} // nothing of a make that runs this test
	cmd.Stdout, cmd.Stderr = &out, &out
	err := cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode(), out.String()
	}
	if err != nil {
		t.Fatal(err)
	}
	return 0, out.String()
}

// linuxProgram returns the path of a program that CI uses.
func linuxProgram(t *testing.T, name, debianPackage string) string {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("CI runs on Linux")
	}
	return testenv.Program(t, name, debianPackage)
}
