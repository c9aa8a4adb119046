package page

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/bench/peers/pages"
	"github.com/sessnode/sessnode/bench/peers/report"
)

func TestWriteReplacesOnlyWhatWasMeasured(t *testing.T) {
	root, dir := copyPage(t), t.TempDir()
	before := read(t, root, pageFile)
	for _, rate := range []float64{1111, 2222} {
		must(t, sitePart(rate).Save(dir, Site))
		must(t, Write(root, dir))
	}
	got := read(t, root, pageFile)
	site, rest := section(t, got, Site)
	for _, want := range []string{"commit abc (2 cores)", "Go client | 2,222 | 2.22 × |", "Go client, 3 of the requests failed"} {
		if !strings.Contains(site, want) {
			t.Errorf("the section lacks %q:\n%s", want, site)
		}
	}
	if _, want := section(t, before, Site); rest != want || strings.Contains(site, "1,111") {
		t.Errorf("the page has changed elsewhere, or keeps figures of the earlier run:\n%s", got)
	}
	if chart := read(t, root, filepath.Join(chartsDir, report.SiteChart)); !strings.Contains(chart, "2,222") {
		t.Errorf("the chart lacks the rate:\n%s", chart)
	}
}

func TestEachSectionNamesItsOwnRun(t *testing.T) {
	root, dir := copyPage(t), t.TempDir()
	must(t, sitePart(1111).Save(dir, Site))
	must(t, pageTimesPart().Save(dir, PageTimes))
	must(t, Write(root, dir))
	for part, wants := range map[string][]string{
		Site: {"commit abc (2 cores)"},
		PageTimes: {
			"commit def (8 cores)", "It was quick.", "| Django | 2.00 ms | 2.50 ms | 1.25 × |", "540 µs to Redis and 560 µs to",
			"| Django | 2.10 ms | 3.00 ms | 3.30 ms | 1.10 × |",
		},
	} {
		got, _ := section(t, read(t, root, pageFile), part)
		for _, want := range wants {
			if !strings.Contains(got, want) {
				t.Errorf("the section %s lacks %q:\n%s", part, want, got)
			}
		}
	}
}

func TestWriteKeepsASectionWithoutUsableResults(t *testing.T) {
	trial := sitePart(1111)
	trial.Commit = ""
	for _, c := range []struct {
		saved       Part
		named, want string
	}{
		{trial, Site, "a trial"},
		{Part{Commit: "abc"}, Site, "the results lack"},
		{sitePart(1111), Memory, "PARTS=memory"},
		{sitePart(1111), "sight", `no part "sight"`},
	} {
		root, dir := copyPage(t), t.TempDir()
		before := read(t, root, pageFile)
		must(t, c.saved.Save(dir, Site))
		if err := Write(root, dir, c.named); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want an error that says %q", err, c.want)
		}
		if read(t, root, pageFile) != before {
			t.Errorf("the page has changed, although the error says %q", c.want)
		}
	}
}

func TestThePublishedPageHasEveryPart(t *testing.T) {
	published := read(t, copyPage(t), pageFile)
	for _, table := range tables {
		if got, _ := section(t, published, table.part); !strings.Contains(got, "These figures are from") {
			t.Errorf("the section %s does not name its run:\n%s", table.part, got)
		}
	}
}

// section returns the generated text of a part, and the page without it.
func section(t *testing.T, page, part string) (text, rest string) {
	t.Helper()
	before, text, _ := strings.Cut(page, "<!-- begin generated: "+part+" -->")
	text, after, ok := strings.Cut(text, "<!-- end generated: "+part+" -->")
	if !ok {
		t.Fatalf("the page has no markers for %s", part)
	}
	return text, before + after
}

func pageTimesPart() Part {
	p := Part{Commit: "def", Machine: "8 cores", Method: "It was quick."}
	for _, app := range pages.Apps() {
		p.Comparison.Add(pages.Redis, app.Name, report.Figures{report.P50: 2000, report.WriteP50: 2100, report.P99: 3000, report.RoundTrip: 540})
		p.Comparison.Add(pages.WaitingRedis, app.Name, report.Figures{report.WriteP50: 3000})
		p.Comparison.Add(pages.Sessnode, app.Name, report.Figures{report.P50: 2500, report.WriteP50: 3300, report.P99: 4000, report.RoundTrip: 560})
	}
	return p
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
	for _, dir := range []string{filepath.Dir(pageFile), chartsDir} {
		must(t, os.MkdirAll(filepath.Join(root, dir), 0o700))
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
