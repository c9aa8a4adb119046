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
	{Failover, failover}, {Site, site}, {Requests, requests}, {Memory, memory}, {Disks, disks}, {Blackout, blackout},
	{Nodes, nodes}, {Limit, limit}, {Scripts, scripts}, {Tomcat, tomcat},
}

// The setups, with their names on the page.
var (
	goClient   = report.Label{Name: "remote", Text: "sessnode, Go client"}
	redisAPI   = report.Label{Name: "front", Text: "sessnode, Redis API"}
	redis      = report.Label{Name: "redis", Text: "Redis"}
	siteSetups = []report.Label{
		goClient, redisAPI, {Name: "proxy", Text: "sessnode, Redis API through the proxy"}, redis, {Name: "redis-getex", Text: "Redis with GETEX"},
	}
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

func site(s *sheet) {
	if bars, ok := s.Comparison.SiteBars(); ok {
		s.draw(report.SiteChart, "Requests per second of each setup in the table below", s.Comparison, bars, siteSetups)
	}
	s.head(format.Whole(s.compared(redis.Name, report.Site, report.Sessions))+" sessions",
		"Requests/s", "Relative to Redis", "p99 latency", "Servers' CPU time per request", "Network bytes per request", "Resident bytes per copy")
	for _, m := range siteSetups {
		get := func(figure string) float64 { return s.compared(m.Name, report.Site, figure) }
		s.row(m.Text, format.Whole(get(report.Rate)), s.overRedis(m.Name, report.Site, report.Rate), format.Duration(get(report.P99)),
			format.Duration(get(report.ServerCPU)), format.Whole(get(report.Bytes)), format.Whole(get(report.ResidentBytes)))
	}
	s.comparisonErrors(siteSetups...)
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

func requests(s *sheet) {
	s.head("", "Logins/s", "Logins relative to Redis", "One caller reads", "One caller reads and writes")
	for _, m := range []report.Label{goClient, redisAPI, redis} {
		s.row(m.Text, format.Whole(s.compared(m.Name, "login-64", report.Rate)), s.overRedis(m.Name, "login-64", report.Rate),
			format.Duration(s.compared(m.Name, "browse-1", report.P50)), format.Duration(s.compared(m.Name, "cart-1", report.P50)))
	}
	s.comparisonErrors(goClient, redisAPI, redis)
}

func memory(s *sheet) {
	s.head(format.Whole(s.compared(redis.Name, report.Memory, report.Sessions))+" sessions", "Resident bytes per copy", "Relative to Redis")
	for _, m := range []report.Label{goClient, redis} {
		s.row(m.Text, format.Whole(s.compared(m.Name, report.Memory, report.ResidentBytes)), s.overRedis(m.Name, report.Memory, report.ResidentBytes))
	}
}

func disks(s *sheet) {
	s.head("With disks", "Relative to a cluster without disks")
	s.row("Requests/s", times(s.figure("throughput over that without disks, 64 callers")))
	s.row("Nodes' CPU time per request", times(s.figure("the nodes' CPU time per request over that without, 64 callers")))
	s.warn("disks", s.figure("requests failed")+s.figure("sessions that could not be read at the end"), s.figure("answers lost, stale or wrong"))
}

func blackout(s *sheet) {
	s.head(format.Whole(s.figure("sessions"))+" sessions", "Result")
	after := func(name string) string { return format.Tenths(s.figure(name)) + " s" }
	s.row("Killed while idle: time from the restart until every slot answers", after("every slot answers after"))
	s.row("Killed while idle: until every slot has all its copies", after("every slot has all its copies after"))
	s.row("Killed under load: until every slot answers", after("killed under load, every slot answers after"))
	s.row("Killed under load: until every slot has all its copies", after("killed under load, every slot has all its copies after"))
	s.row("Size of the files, relative to the data", times(s.figure("space on the disks over the bytes of the sessions")))
	s.scenarioErrors()
}

func limit(s *sheet) {
	s.head("What each user does", "Logins/s without a limit", "Logins/s with a limit", "Median ratio")
	for _, w := range []report.Label{
		{Name: "visits below the limit", Text: "Creates a session, logs in below the limit, and logs out"},
		{Name: "visits at the limit", Text: "Creates a session, and logs in at the limit"},
		{Name: "bare logins below the limit", Text: "Only logs in, below the limit"},
		{Name: "bare logins at the limit", Text: "Only logs in, at the limit"},
	} {
		s.row(w.Text, format.Whole(s.figure(w.Name+", without a limit")), format.Whole(s.figure(w.Name+", with a limit")),
			times(s.figure(w.Name+", throughput over that without")))
	}
	s.warn("sessnode", s.figure("logins failed"), s.figure("users with a wrong number of sessions"))
}

func scripts(s *sheet) {
	s.head("", "Scripts/s with one key", "Scripts/s with two keys", "Two keys relative to one")
	for _, m := range []report.Label{redisAPI, redis} {
		one, two := s.compared(m.Name, "script-1", report.Rate), s.compared(m.Name, "pair-1", report.Rate)
		s.row(m.Text, format.Whole(one), format.Whole(two), times(two/one))
	}
	s.comparisonErrors(redisAPI, redis)
}

func tomcat(s *sheet) {
	managers := []report.Label{{Name: report.OurManager, Text: "`SessnodeManager`"}, {Name: "tomcat-delta", Text: "`DeltaManager`"}}
	s.head("Manager", "Routing", "Requests/s", "p99 latency", "Bytes between servers per request")
	for _, routing := range []report.Label{{Name: report.Tomcats(2, false), Text: "random"}, {Name: report.Tomcats(2, true), Text: "sticky"}} {
		for _, m := range managers {
			get := func(figure string) float64 { return s.compared(m.Name, routing.Name, figure) }
			s.row(m.Text, routing.Text, format.Whole(get(report.Rate)), format.Duration(get(report.P99)), format.Whole(get(report.ServerBytes)))
		}
	}
	s.comparisonErrors(managers...)
}
