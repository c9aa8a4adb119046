package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// jarNames are the jars that users get, each with the Tomcat whose classes it extends.
var jarNames = []jarName{{"sessnode-client", ""}, {"sessnode-spring-session", ""}, {"sessnode-tomcat", "10"}, {"sessnode-tomcat9", "9"}}

type jarName struct{ name, tomcatMajor string }

// checkJars prints the breaks in the public API of the jars, in the attributes of <Manager> and in the Spring properties.
func checkJars(v *versions) error {
	releases, err := releasesWithJars(v)
	if err != nil || len(releases) == 0 {
		return err
	}
	libraries, err := springLibraries(v.today)
	if err != nil {
		return err
	}
	probe, err := newSettingsProbe(v.today, libraries)
	if err != nil {
		return err
	}
	defer probe.close()
	is, err := probe.facts(v.today.jarDir())
	if err != nil {
		return err
	}
	return each(releases, func(release jarRelease) error {
		was, err := probe.facts(release.jars)
		if err != nil {
			return err
		}
		breaks := factBreaks(was, is)
		for _, jar := range jarNames {
			some, err := jar.breaks(release.jars, v.today, libraries)
			if err != nil {
				return err
			}
			breaks = append(breaks, some...)
		}
		return verdict(release.version, fmt.Sprintf("%d jars and %d facts about their settings", len(jarNames), len(was)), breaks)
	})
}

// checkJavaSessions runs the test of integration/java that opens the sessions which the jars of a release have stored.
func checkJavaSessions(v *versions) error {
	releases, err := releasesWithJars(v)
	if err != nil {
		return err
	}
	tests := []string{"TestSessionsOfARelease"}
	runsAll := os.Getenv("ALL") != ""
	if runsAll {
		tests = append(tests, "TestLifetimeWithARelease")
	}
	var tasks []task
	for _, release := range releases {
		tasks = append(tasks, task{"Tomcat and Spring sessions of " + release.name, func() error {
			if err := release.build(); err != nil {
				return err
			}
			said, err := output(v.today.tree, "go", "test", "./integration/java", "-count=1", "-vet=off", "-v", "-run=^("+strings.Join(tests, "|")+")$",
				"-bin", filepath.Join(v.today.tree, "bin"), "-tomcats", os.Getenv("TOMCATS"), fmt.Sprint("-all=", runsAll),
				"-released-jars", release.jars, "-released-node", release.executable("sessnode"), fmt.Sprint("-released-lifetime=", release.hasRules))
			if err != nil {
				return err
			}
			return checkPassed(said, tests)
		}})
	}
	return runTasks(tasks, tasksMax)
}

// checkPassed requires that the output of go test -v shows each test as passed, and nothing as skipped.
func checkPassed(said string, tests []string) error {
	if strings.Contains(said, "--- SKIP: ") {
		return fmt.Errorf("a test was skipped:\n%s", said)
	}
	for _, test := range tests {
		if !strings.Contains(said, "--- PASS: "+test+" ") {
			return fmt.Errorf("%s did not run:\n%s", test, said)
		}
	}
	return nil
}

// jarRelease is a release and the directory of its jars.
type jarRelease struct {
	*version
	jars string
}

// releasesWithJars builds the jars of each release that has some, as `make java` did at the time. They are kept in
// bin/released/COMMIT/java, because Maven takes longer than the checks.
func releasesWithJars(v *versions) ([]jarRelease, error) {
	var all []jarRelease
	for _, release := range v.withJarsAndCharts() {
		jars := filepath.Join(release.bin, "java")
		if _, err := os.Stat(jars); err != nil {
			if err := release.buildJars(jars); err != nil {
				return nil, fmt.Errorf("%s: %w", release, err)
			}
		}
		all = append(all, jarRelease{release, jars})
	}
	return all, nil
}

// withJarsAndCharts returns the releases that have jars and Helm charts, and names the earlier ones.
func (v *versions) withJarsAndCharts() []*version {
	return slices.DeleteFunc(slices.Clone(v.releases), func(release *version) bool {
		if !release.hasEvents {
			fmt.Printf("%s: nothing to compare, because jars and charts came with v0.3\n", release)
		}
		return !release.hasEvents
	})
}

// buildJars makes the directory dir with the version's jars. The directory appears only when it is complete.
func (v *version) buildJars(dir string) error {
	if _, err := output(v.tree, "make", "java"); err != nil {
		return err
	}
	if err := os.RemoveAll(dir + ".part"); err != nil {
		return err
	}
	if err := os.CopyFS(dir+".part", os.DirFS(v.jarDir())); err != nil {
		return err
	}
	return os.Rename(dir+".part", dir)
}

// jarDir returns the directory that `make java` fills.
func (v *version) jarDir() string { return filepath.Join(v.tree, "bin", "java") }

// breaks returns japicmp's report if the jar in releaseDir has public API that is incompatible with today's, in binary or in source.
func (j jarName) breaks(releaseDir string, today *version, libraries []string) ([]string, error) {
	was, err := j.find(releaseDir)
	if err != nil {
		return nil, err
	}
	is, err := j.find(today.jarDir())
	if err != nil {
		return nil, err
	}
	if j.tomcatMajor != "" {
		if libraries, err = tomcatLibraries(today, j.tomcatMajor); err != nil {
			return nil, err
		}
	}
	args := []string{"-cp", filepath.Join(today.tree, "bin/japicmp/*"), "japicmp.JApiCmp",
		"--old", was, "--new", is, "--exclude", "io.github.sessnode.internal",
		"--only-incompatible", "--error-on-binary-incompatibility", "--error-on-source-incompatibility"}
	for flag, dir := range map[string]string{"--old-classpath": releaseDir, "--new-classpath": today.jarDir()} {
		client, err := jarNames[0].find(dir)
		if err != nil {
			return nil, err
		}
		args = append(args, flag, classPath(append(slices.Clone(libraries), client)))
	}
	_, err = java(today.work, args...)
	if err == nil {
		return nil, nil
	}
	if _, changes, found := strings.Cut(err.Error(), "There is at least one incompatibility: "); found {
		changes, _, _ = strings.Cut(changes, "\n")
		return []string{j.name + ": " + changes}, nil
	}
	return nil, err
}

// find returns the path of the jar in a directory, whatever its version.
func (j jarName) find(dir string) (string, error) {
	files, err := filepath.Glob(filepath.Join(dir, j.name+"-[0-9]*.jar"))
	if err != nil || len(files) != 1 {
		return "", fmt.Errorf("%s has %d versions of %s.jar, want one: run make java", dir, len(files), j.name)
	}
	return files[0], nil
}

// springLibraries returns the jars of Spring Boot 3, Spring Session and the embedded Tomcat, as `make java-build` has listed them.
func springLibraries(today *version) ([]string, error) {
	list, err := os.ReadFile(filepath.Join(today.tree, "integration/java/boot3/target/classpath"))
	if err != nil {
		return nil, fmt.Errorf("%w: run make java-build", err)
	}
	return slices.DeleteFunc(filepath.SplitList(string(list)), func(file string) bool {
		return strings.HasPrefix(filepath.Base(file), "sessnode-")
	}), nil
}

// tomcatLibraries returns the jars of a Tomcat distribution that `make tomcats` has unpacked.
func tomcatLibraries(today *version, major string) ([]string, error) {
	for name := range strings.FieldsSeq(os.Getenv("TOMCATS")) {
		if strings.HasPrefix(name, major+".") {
			return filepath.Glob(filepath.Join(today.tree, "bin/tomcat", name, "lib/*.jar"))
		}
	}
	return nil, fmt.Errorf("TOMCATS names no Tomcat %s: run make compat", major)
}

func classPath(files []string) string { return strings.Join(files, string(os.PathListSeparator)) }

// java runs a JVM with the flags that suit a run of a second or two.
func java(dir string, args ...string) (string, error) {
	return output(dir, "java", append([]string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"}, args...)...)
}

// verdict prints what was compared with a release, and the breaks. It returns an error if there are any.
func verdict(release *version, compared string, breaks []string) error {
	fmt.Printf("%s: %s compared: %d differences\n", release, compared, len(breaks))
	for _, b := range breaks {
		fmt.Println("BREAK", b)
	}
	if len(breaks) > 0 {
		return errors.New("applications or installations made for this release would break: keep what they use")
	}
	return nil
}
