package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// finding is the result of running a mutant.
type finding struct {
	caught bool
	seed   int
	by     string // the check that failed; in the lab, guarantee and checker
	text   string // its message, or why nothing was found
	took   time.Duration

	unclear bool // a Redis run did not pass, though the mutant's check found nothing
}

// replay builds the protocol with an overlay, which is empty for the unmodified code. It runs the mutant's trial, if there is one, and the
// seeded scheduler until an invariant fails. An error means that they could not run.
func (r *runner) replay(ctx context.Context, overlay, dir string, m mutant) (finding, error) {
	binary := filepath.Join(dir, "replay.test")
	pkg := cmp.Or(m.pkg, "failover")
	// Compiling takes much longer than catching a mutant, so it leaves out inlining and debug information.
	if err := r.goTool(ctx, "test", "-c", "-vet=off", "-gcflags=./...=-l -dwarf=false", "-ldflags=-s -w", "-overlay", overlay, "-o", binary, "./"+pkg); err != nil {
		return finding{}, err
	}
	if m.trial != "" {
		if f, err := r.runTests(ctx, binary, pkg, "-test.run", "^"+m.trial+"$"); err != nil || f.caught || m.pkg != "" {
			return f, err
		}
	}
	return r.runTests(ctx, binary, pkg, "-test.run", "^TestReplay$",
		"-replay.first", "1", "-replay.seeds", strconv.Itoa(r.seeds), "-replay.stop")
}

// runTests runs the test binary of a package until a test fails.
func (r *runner) runTests(ctx context.Context, binary, pkg string, args ...string) (finding, error) {
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, r.limit)
	defer cancel()
	cmd := exec.CommandContext(limited, binary, append(args, "-test.count", "1", "-test.timeout", "0", "-test.failfast")...)
	cmd.Dir = filepath.Join(r.root, pkg)
	cmd.Env = append(cmd.Environ(), "SIM_FIRST=", "SIM_SEEDS=") // A trial is known to catch its mutant only with its usual seeds.
	out, err := cmd.CombinedOutput()
	f := readReplay(string(out))
	f.took = time.Since(began)
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return f, ctx.Err()
	case limited.Err() != nil:
		return finding{text: fmt.Sprintf("not done after %v", r.limit), took: f.took}, nil
	case err == nil:
		return finding{text: fmt.Sprintf("%d seeds found nothing", r.seeds), took: f.took}, nil
	case !errors.As(err, &exit) || !f.caught:
		return f, fmt.Errorf("run the replay: %w\n%s", err, out)
	}
	return f, nil
}

var (
	violationLine = regexp.MustCompile(`(?m)^ +replay_test\.go:\d+: seed (\d+): +([\d.]+s) (.*)$`)
	foundLine     = regexp.MustCompile(`(?m)^ +found by (\S+)`)
	trialLine     = regexp.MustCompile(`(?m)^--- FAIL: (Test\w+) .*\n(?: +--- FAIL: .*\n)* +\w+_test\.go:\d+: (.*)$`)
	otherLine     = regexp.MustCompile(`(?m)^ +replay_test\.go:\d+: (.*)$`)
	panicLine     = regexp.MustCompile(`(?m)^panic: (.*)$`)
)

// readReplay parses the output of a replay that failed.
func readReplay(out string) finding {
	if m := violationLine.FindStringSubmatch(out); m != nil {
		seed, _ := strconv.Atoi(m[1]) // digits
		f := finding{caught: true, seed: seed, by: "?", text: m[3]}
		if by := foundLine.FindStringSubmatch(out); by != nil {
			f.by = by[1]
		}
		return f
	}
	if m := panicLine.FindStringSubmatch(out); m != nil {
		return finding{caught: true, by: "panic", text: m[1]}
	}
	if m := trialLine.FindStringSubmatch(out); m != nil && m[1] != "TestReplay" {
		return finding{caught: true, by: m[1], text: m[2]}
	}
	if m := otherLine.FindStringSubmatch(out); m != nil {
		return finding{caught: true, by: "TestReplay", text: m[1]}
	}
	return finding{text: strings.TrimSpace(out)}
}

// goTool runs the go command in the root of the module.
func (r *runner) goTool(ctx context.Context, args ...string) error {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir, cmd.Env = r.root, append(cmd.Environ(), "GOGC=400") // The compiler is faster with more memory.
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}
