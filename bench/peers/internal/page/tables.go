package page

import (
	"github.com/sessnode/sessnode/bench/peers/internal/format"
	"github.com/sessnode/sessnode/bench/peers/report"
)

// table generates the section of one part.
type table struct {
	part  string
	write func(*sheet)
}

var tables = []table{
	{PageTimes, pageTimes}, {Parallel, parallelRequests}, {Pages, pageRates}, {Shared, sharedConnection},
	{Nodes, nodes}, {Failover, failover}, {Memory, memory},
}

// The setups, with their names on the page.
var (
	goClient = report.Label{Name: "remote", Text: "sessnode, Go client"}
	redis    = report.Label{Name: "redis", Text: "Redis"}
)

func failover(s *sheet) {
	s.head("", "A process is killed", "A host goes silent")
	for _, f := range []report.Label{
		{Name: "from death to promotion, median", Text: "Time until a slot has a new primary, median"},
		{Name: "from death to promotion, worst", Text: "Time until a slot has a new primary, worst"},
		{Name: "slowest request", Text: "Slowest request"},
		{Name: "untouched slots, p99 latency before", Text: "p99 latency of unaffected slots before the failure"},
		{Name: "untouched slots, p99 latency after", Text: "p99 latency of unaffected slots after the failure"},
	} {
		s.row(f.Text, format.Whole(s.figure("killed: "+f.Name))+" ms", format.Whole(s.figure("silent: "+f.Name))+" ms")
	}
	s.scenarioErrors()
}

func nodes(s *sheet) {
	s.head("Nodes", "Requests/s", "CPU time per request", "Relative to the smallest", "Network bytes per request", "Median latency")
	smallest := s.compared(goClient.Name, report.Nodes(report.NodeCounts[0]), report.CPU)
	for _, count := range report.NodeCounts {
		get := func(figure string) float64 { return s.compared(goClient.Name, report.Nodes(count), figure) }
		s.row(format.Whole(float64(count)), format.Whole(get(report.Rate)), format.Duration(get(report.CPU)), times(get(report.CPU)/smallest),
			format.Whole(get(report.Bytes)), format.Duration(get(report.P50)))
	}
	s.comparisonErrors(goClient)
}

func memory(s *sheet) {
	s.head(format.Whole(s.compared(redis.Name, report.Memory, report.Sessions))+" sessions", "Resident bytes per copy", "Relative to Redis")
	for _, m := range []report.Label{goClient, redis} {
		s.row(m.Text, format.Whole(s.compared(m.Name, report.Memory, report.ResidentBytes)), s.overRedis(m.Name, report.Memory, report.ResidentBytes))
	}
}
