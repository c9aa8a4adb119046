package main

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// The programs in the module program/, by import path.
const (
	libraryProgram  = "program"          // written for 723fdfd
	storageProgram  = "program/storage"  // written for 063ccd0
	sessionsProgram = "program/sessions" // the Go client of checkData
	// interruptedProgram leaves the unfinished transactions of checkData. It was written for c7ba9cac.
	interruptedProgram = "program/interrupted"
)

// apiPrograms returns the programs that were written for the version or an earlier one.
func (v *version) apiPrograms() []string {
	if v.hasStorage {
		return []string{libraryProgram, storageProgram}
	}
	return []string{libraryProgram}
}

// dataPrograms returns the programs with which checkData fills a release that has storage.
func (v *version) dataPrograms() []string {
	if v.hasEvents {
		return []string{sessionsProgram, interruptedProgram}
	}
	return []string{sessionsProgram}
}

// buildPrograms builds programs with the version's library, in a copy of their module.
func (v *version) buildPrograms(programs ...string) error {
	dir := filepath.Join(v.work, "program")
	if err := os.CopyFS(dir, os.DirFS("program")); err != nil {
		return err
	}
	edit := []string{"mod", "edit"}
	for _, module := range []string{"", "/client/scsstore", "/client/gorillastore", "/client/fiberstore"} {
		edit = append(edit, "-replace=github.com/sessnode/sessnode"+module+"="+filepath.Join(v.tree, module))
	}
	// -mod=mod adds the requirements in which this version differs from go.mod.
	build := append([]string{"build", "-mod=mod", quickLink, "-o", v.executable("") + string(filepath.Separator)}, programs...)
	return goInProgram(dir, edit, build)
}

// testPrograms vets and tests what buildPrograms has copied.
func (v *version) testPrograms() error {
	return goInProgram(filepath.Join(v.work, "program"), []string{"vet", "-mod=mod", "./..."}, []string{"test", "-mod=mod", "-vet=off", quickLink, "./..."})
}

func goInProgram(dir string, commands ...[]string) error {
	for _, args := range commands {
		if _, err := output(dir, "go", args...); err != nil {
			return fmt.Errorf("tools/compat/program: %w", err)
		}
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
