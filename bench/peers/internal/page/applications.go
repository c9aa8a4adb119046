package page

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/bench/peers/internal/format"
	"github.com/sessnode/sessnode/bench/peers/pages"
	"github.com/sessnode/sessnode/bench/peers/report"
)

const pageTimesChart = "bench-pages.svg"

// stores are the stores of real applications, with their names on the page.
var stores = []report.Label{{Name: pages.Redis, Text: "Redis"}, {Name: pages.Sessnode, Text: "sessnode"}}

func pageTimes(s *sheet) {
	drawPageTimes(s)
	s.head("Application", "Median on Redis", "Median on sessnode", "Relative to Redis", "p99 on Redis", "p99 on sessnode")
	var workloads []string
	for _, app := range pages.Apps() {
		s.row(slices.Concat([]string{app.Text}, s.relative(app.Name, report.P50, format.Duration), s.onBoth(app.Name, report.P99, format.Duration))...)
		workloads = append(workloads, app.Name)
	}
	s.text.WriteString("\nThe next table has the medians of only the pages that write. With `WAIT 1`, Redis also waits for its second copy.\n\n")
	writingPages(s)
	s.roundTrips(workloads)
}

// writingPages compares each application with itself on a Redis that waits for its replica.
func writingPages(s *sheet) {
	s.head("A page that writes", "Redis", "Redis with `WAIT 1`", "sessnode", "Relative to Redis with `WAIT 1`")
	for _, app := range pages.Apps() {
		plain := s.compared(pages.Redis, app.Name, report.WriteP50)
		waiting := s.compared(pages.WaitingRedis, app.Name, report.WriteP50)
		ours := s.compared(pages.Sessnode, app.Name, report.WriteP50)
		s.row(app.Text, format.Duration(plain), format.Duration(waiting), format.Duration(ours), times(ours/waiting))
	}
}

func drawPageTimes(s *sheet) {
	var medians report.Results
	var bars []report.Label
	for _, app := range pages.Apps() {
		for _, store := range stores {
			name := store.Text + ", " + strings.ReplaceAll(app.Text, "`", "")
			medians.Add(name, PageTimes, report.Figures{report.P50: s.compared(store.Name, app.Name, report.P50)})
			bars = append(bars, report.Label{Name: name, Text: name})
		}
	}
	chart := report.Bars{Title: "The median time of a page; shorter is better", Workload: PageTimes, Figure: report.P50, Format: format.Duration}
	s.draw(pageTimesChart, "The median time of a page for each application in the table below", medians, chart, bars)
}

func parallelRequests(s *sheet) {
	locked := s.compared(pages.Redis, pages.Parallel, report.P50)
	merged := s.compared(pages.Sessnode, pages.Parallel, report.P50)
	s.head("", "Redis with the lock", "sessnode with merging", "The lock relative to merging")
	s.row("Time until the last request has ended", format.Duration(locked), format.Duration(merged), times(locked/merged))
}

func pageRates(s *sheet) {
	s.head("Application", "Pages/s on Redis", "Pages/s on sessnode", "Relative to Redis", "Relative to Redis with `WAIT 1`",
		"Redis's CPU time per page", "sessnode's CPU time per page")
	for _, app := range pages.Apps() {
		overWaiting := s.compared(pages.Sessnode, app.Name, report.Rate) / s.compared(pages.WaitingRedis, app.Name, report.Rate)
		rates := append(s.relative(app.Name, report.Rate, format.Whole), times(overWaiting))
		s.row(slices.Concat([]string{app.Text}, rates, s.onBoth(app.Name, report.ServerCPU, format.Duration))...)
	}
}

func sharedConnection(s *sheet) {
	s.head("Client", "Requests/s on Redis", "Requests/s on sessnode", "Relative to Redis")
	var workloads []string
	for _, t := range pages.Traffics() {
		s.row(append([]string{t.Text}, s.relative(t.Name, report.Rate, format.Whole)...)...)
		workloads = append(workloads, t.Name)
	}
	s.roundTrips(workloads)
}

// onBoth returns a cell with the figure of each store.
func (s *sheet) onBoth(workload, figure string, show func(float64) string) (cells []string) {
	for _, store := range stores {
		cells = append(cells, show(s.compared(store.Name, workload, figure)))
	}
	return cells
}

// relative returns the cells of onBoth, and one with their ratio.
func (s *sheet) relative(workload, figure string, show func(float64) string) []string {
	return append(s.onBoth(workload, figure, show), s.overRedis(pages.Sessnode, workload, figure))
}

// roundTrips says how far away the stores really were during the workloads.
func (s *sheet) roundTrips(workloads []string) {
	longest := func(store string) string {
		var micros float64
		for _, workload := range workloads {
			micros = max(micros, s.compared(store, workload, report.RoundTrip))
		}
		return format.Duration(micros)
	}
	fmt.Fprintf(&s.text, "\nUnder these loads, the median round trip was at most %s to Redis and %s to the nodes.\n",
		longest(pages.Redis), longest(pages.Sessnode))
}
