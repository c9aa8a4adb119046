package page

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/bench/peers/report"
)

func TestWriteKeepsTheProseAndReplacesTheFigures(t *testing.T) {
	root, dir := copyPage(t), t.TempDir()
	for _, rate := range []float64{1111, 2222} {
		must(t, sitePart(rate).Save(dir, Site))
		if err := Write(root, dir); err == nil || !strings.Contains(err.Error(), "PARTS=tomcat") || strings.Contains(err.Error(), "PARTS=site") {
			t.Fatalf("got %v, want an error that names only the missing parts", err)
		}
	}
	got := read(t, root, pageFile)
	for _, want := range []string{"commit abc", "2 cores", "Go client | 2,222 | 2.22 × |", "Go client, 3 of the requests failed", "### Many cores"} {
		if !strings.Contains(got, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if strings.Contains(got, "1,111") || strings.Count(got, notMeasured) != len(tables)-1 {
		t.Errorf("the page keeps figures of another run:\n%s", got)
	}
	if chart := read(t, root, chartFile); !strings.Contains(chart, "2,222") {
		t.Errorf("the chart lacks the rate:\n%s", chart)
	}
}

func TestWriteRefusesResultsOfOtherRuns(t *testing.T) {
	for want, other := range map[string]Part{
		"commit def": {Commit: "def", Machine: "2 cores"},
		"8 cores":    {Commit: "abc", Machine: "8 cores"},
		"a trial":    {Machine: "2 cores"},
	} {
		root, dir := copyPage(t), t.TempDir()
		before := read(t, root, pageFile)
		must(t, sitePart(1111).Save(dir, Site))
		must(t, other.Save(dir, Memory))
		if err := Write(root, dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error that names %s", err, want)
		}
		if read(t, root, pageFile) != before {
			t.Errorf("results of %s changed the page", want)
		}
	}
}

// sitePart returns results in which the Go client has the given rate and three failures, and the other setups have a rate of 1,000.
func sitePart(rate float64) Part {
	p := Part{Commit: "abc", Machine: "2 cores"}
	for _, m := range siteSetups {
		f := report.Figures{report.Rate: 1000, report.Sessions: 1, report.P99: 1, report.ServerCPU: 1, report.Bytes: 1, report.ResidentBytes: 1}
		if m == goClient {
			f[report.Rate], f[report.Failed] = rate, 3
		}
		p.Comparison.Add(m.Name, report.Site, f)
	}
	return p
}

// copyPage returns a repository that holds the published page, so that the tests also check its markers.
func copyPage(t *testing.T) (root string) {
	t.Helper()
	root = t.TempDir()
	for _, file := range []string{pageFile, chartFile} {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(root, file)), 0o700))
	}
	must(t, os.WriteFile(filepath.Join(root, pageFile), []byte(read(t, "../../../..", pageFile)), 0o600))
	return root
}

func read(t *testing.T, root, file string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, file))
	must(t, err)
	return string(text)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
