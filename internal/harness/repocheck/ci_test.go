package repocheck

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Every suite in the Makefile runs in CI or in test-all.
func TestEverySuiteRuns(t *testing.T) {
	t.Chdir(root)
	included, _ := filepath.Glob("make/*.mk") // The pattern is valid.
	var makefile []byte
	for _, file := range append(included, "Makefile") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		makefile = append(makefile, text...)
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
	suites := []string{"format", "vet", "modules", "lint-main", "lint-nested", "cross", "test", "race-in-process", "race-processes", "fuzz", "vuln",
		"compat-api", "compat-jars", "compat-charts", "stored-java-sessions", "chaos-ci", "chaos-guard", "chaos-mutants",
		"java-unit-run", "java-sites-run"}
	for _, target := range regexp.MustCompile(`(?m)^([a-z-]+-test):`).FindAllStringSubmatch(string(makefile), -1) {
		runsElsewhere := target[1] == "stored-data-test" || target[1] == "java-test" || // CI runs their parts.
			target[1] == "install-test" // release-test ends with it.
		if !runsElsewhere {
			suites = append(suites, target[1])
		}
	}
	for _, suite := range suites {
		if !slices.Contains(called, suite) {
			t.Errorf("neither .ci/run nor make test-all runs make %s", suite)
		}
	}
}
