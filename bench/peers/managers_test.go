package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sessnode/sessnode/bench/peers/report"
)

// planOf returns the plan's parts and products, or its error. No jars are installed.
func planOf(t *testing.T, flags string) (selected, skipped string) {
	t.Helper()
	o, err := parse(append(strings.Fields(flags), "-sessnode", ".", "-java", t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	p, lacking, err := o.plan()
	if err != nil {
		return err.Error(), ""
	}
	return strings.Join(p.Parts, ",") + ": " + strings.Join(p.Products, ","), strings.Join(lacking, "\n")
}

func TestSelection(t *testing.T) {
	for _, c := range []struct{ flags, selected, skipped string }{
		{"-only remote", "site,rounds: remote", ""},
		{"-only sessnode -workloads site-disk", "site: remote,front", ""},
		{"-only remote -workloads login-64,due-1000", "due,rounds: remote", ""},
		{"-site-sessions -1", "-site-sessions -1: give a positive number", ""},
		{"-only sessnode -workloads cart-64", "rounds: remote,front,embedded,http", ""},
		{"-only sessnode -parts managers", "managers: ", "SessnodeManager"},
		{"-only tomcat-redisson -alone -workloads tomcats-4-sticky", ": ", "make bench-java"},
		{"-workloads tomcats-3", "-workloads tomcats-3: choose from", ""},
	} {
		selected, skipped := planOf(t, c.flags)
		selected, _, _ = strings.Cut(selected, " site, ")
		if selected != c.selected || !strings.Contains(skipped, c.skipped) || c.skipped == "" && skipped != "" {
			t.Errorf("%s selects %q and skips %q, want %q and %q", c.flags, selected, skipped, c.selected, c.skipped)
		}
	}
}

func TestPageReplacesOnlyTheManagers(t *testing.T) {
	root := t.TempDir()
	file, figures := filepath.Join(root, "bench", "RESULTS.md"), filepath.Join(root, "figures.json")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const rest = "# Benchmark results\n\n## Other figures\n"
	must(os.Mkdir(filepath.Dir(file), 0o700))
	must(os.WriteFile(file, []byte(rest), 0o600))
	publish := func(workload string, rate float64) error {
		var r report.Results
		r.Add("tomcat-sessnode", workload, report.Figures{report.Rate: rate})
		must(write(figures, func(b *bytes.Buffer) error { return r.JSON(b) }))
		return page([]string{root, figures})
	}
	must(publish("tomcats-2", 1111))
	must(publish("tomcats-2", 2222))
	if err := publish("cart-64", 3333); err == nil {
		t.Error("results without session managers were accepted")
	}
	text, err := os.ReadFile(file)
	must(err)
	before, section := report.CutManagers(string(text))
	if before != rest || !strings.Contains(section, "2,222") || strings.Contains(section, "1,111") {
		t.Error(cmp.Diff(rest, string(text)))
	}
}
