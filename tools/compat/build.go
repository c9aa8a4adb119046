package main

import (
	"os"
	"path/filepath"
	"slices"
)

// Executables are kept in version.bin, and the go command does not link one again that is up to date. So all checks share one build.

// buildReleases builds what the checks need of each release. They do so themselves, but this has no deadlines and can run beside tests.
func buildReleases(v *versions) error {
	for _, release := range v.releases {
		if err := release.build(); err != nil {
			return err
		}
		if err := release.buildPrograms(slices.Concat(release.apiPrograms(), release.dataPrograms())...); err != nil {
			return err
		}
	}
	_, err := releasesWithJars(v)
	return err
}

// buildNodes builds only the sessnode of each release, for other suites.
func buildNodes(v *versions) error { return each(v.releases, (*version).build) }

// executable returns the path of a program that was built from the version.
func (v *version) executable(name string) string { return filepath.Join(v.bin, name) }

// build builds sessnode. It uses no profile, with which every package would be compiled once more.
func (v *version) build() error {
	_, err := output(v.tree, "go", "build", quickLink, "-o", v.executable("sessnode"), "./cmd/sessnode")
	return err
}

// modules returns the directories of the modules that users get: the main module and the adapters.
func (v *version) modules() ([]string, error) {
	adapters, err := filepath.Glob(filepath.Join(v.tree, "client", "*store"))
	return append([]string{v.tree}, adapters...), err
}

// bareModule replaces program/go.mod in a workspace. A workspace takes the newest version that any of its modules requires, so today's
// requirements would give a release other dependencies than its users have, and would compile it a second time.
const bareModule = "module program\n\ngo 1.26.0\n"

// workspace returns the path of a go.work file that joins the version's modules with a copy of the module program/.
//
// Go's build cache tells packages apart by the version of their module. In a workspace no module has a version, so the adapters and the
// programs use the packages that were compiled for sessnode. On their own, they would each compile the library again.
func (v *version) workspace() (string, error) {
	file, programs := filepath.Join(v.work, "go.work"), filepath.Join(v.work, "program")
	if _, err := os.Stat(file); err == nil {
		return file, nil
	}
	modules, err := v.modules()
	if err != nil {
		return "", err
	}
	if err := os.CopyFS(programs, os.DirFS("program")); err != nil {
		return "", err
	}
	if err := createFiles(programs, map[string]string{"go.mod": bareModule}); err != nil {
		return "", err
	}
	_, err = output(v.work, "env", slices.Concat([]string{"GOWORK=" + file, "go", "work", "init", programs}, modules)...)
	return file, err
}
