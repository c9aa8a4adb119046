package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/bench/peers/report"
)

func TestPageReplacesOnlyTheSite(t *testing.T) {
	root := t.TempDir()
	file, figures := filepath.Join(root, "bench", "RESULTS.md"), filepath.Join(root, "figures.json")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const head, rest = "# Benchmark results\n", "\n## Targets\nolder\n\n## Session managers in Tomcat\nolder\n"
	must(os.Mkdir(filepath.Dir(file), 0o700))
	must(os.MkdirAll(filepath.Join(root, "docs", "images"), 0o700))
	must(os.WriteFile(file, []byte(head+rest), 0o600))
	for _, rate := range []float64{1111, 2222} {
		var r report.Results
		r.Add("remote", report.Site, report.Figures{report.Rate: rate, report.Sessions: 300})
		r.Add("valkey", report.Site, report.Figures{report.Rate: 1000, report.Sessions: 300})
		must(write(figures, func(b *bytes.Buffer) error { return r.JSON(b) }))
		must(page([]string{root, figures}))
	}
	text, err := os.ReadFile(file)
	must(err)
	before, section, after := report.CutSite(string(text))
	if before != head || after != rest || !strings.Contains(section, "| 2.22 × |") || strings.Contains(section, "1,111") {
		t.Errorf("the page is\n%s", text)
	}
	chart, err := os.ReadFile(filepath.Join(root, "docs", "images", report.SiteChart))
	if err != nil || !bytes.Contains(chart, []byte("2,222")) || !bytes.Contains(chart, []byte("300 sessions")) {
		t.Errorf("the chart is %s, %v", chart, err)
	}
}
