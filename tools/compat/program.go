package main

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"
)

// The programs in the module program/, by import path.
const (
	libraryProgram  = "program"          // written for v0.1
	storageProgram  = "program/storage"  // written for v0.2
	sessionsProgram = "program/sessions" // the Go client of checkData
	// interruptedProgram leaves the unfinished transactions of checkData. It was written for v0.3.
	interruptedProgram = "program/interrupted"
	// unconfirmedProgram leaves the tombstones of logins that could not be confirmed. It was written for v0.7.
	unconfirmedProgram = "program/unconfirmed"
)

// apiPrograms returns the programs that were written for the version or an earlier one.
func (v *version) apiPrograms() []string {
	if v.hasStorage {
		return []string{libraryProgram, storageProgram}
	}
	return []string{libraryProgram}
}

// dataPrograms returns the programs with which checkData fills a release.
func (v *version) dataPrograms() []string {
	switch {
	case v.hasNames:
		return []string{sessionsProgram, interruptedProgram, unconfirmedProgram}
	case v.hasEvents:
		return []string{sessionsProgram, interruptedProgram}
	case v.hasStorage:
		return []string{sessionsProgram}
	}
	return nil
}

// buildPrograms builds programs with the version's library.
func (v *version) buildPrograms(programs ...string) error {
	return v.goOnPrograms(append([]string{"build", quickLink, "-o", v.bin + string(filepath.Separator)}, programs...)...)
}

// testPrograms tests all programs with the version's library.
func (v *version) testPrograms() error {
	return v.goOnPrograms("test", "-vet=off", quickLink, "program/...")
}

// goOnPrograms runs the go command in the version's workspace.
func (v *version) goOnPrograms(args ...string) error {
	workspace, err := v.workspace()
	if err != nil {
		return err
	}
	if _, err := output(v.work, "env", append([]string{"GOWORK=" + workspace, "go"}, args...)...); err != nil {
		return fmt.Errorf("tools/compat/program: %w", err)
	}
	return nil
}

// programFacts runs the programs. Each line of their output is the name of a result, a colon, and the result.
func (v *version) programFacts(all facts) error {
	for _, program := range v.apiPrograms() {
		out, err := output(v.work, v.executable(path.Base(program)))
		if err != nil {
			return fmt.Errorf("tools/compat/%s: %w", program, err)
		}
		if out == "" {
			return fmt.Errorf("tools/compat/%s printed nothing", program)
		}
		for line := range strings.Lines(out) {
			name, result, ok := strings.Cut(strings.TrimSpace(line), ": ")
			if !ok {
				return fmt.Errorf("tools/compat/%s printed %q, which is no result", program, line)
			}
			all[program+": "+name] = result
		}
	}
	return nil
}
