package report

import (
	"fmt"
	"slices"
	"strings"
)

// The workloads of a site with many sessions.
const (
	Site          = "site"
	SiteDisk      = "site-disk"
	SiteLarge     = "site-large"
	SiteLargeDisk = "site-large-disk"
)

// SiteChart is the file name of the chart that [Results.SiteBars] describes.
const SiteChart = "bench-site.svg"

// SiteProducts are the products of those workloads. Each has a mode of the same name.
var SiteProducts = []string{"redis", "remote", "valkey", "front"}

// rival returns the faster of Redis and Valkey in a workload. At a fixed rate that is the one whose servers take less CPU time.
func (r *Results) rival(workload string) string {
	redis, measured := r.Modes["redis"][workload]
	valkey, ok := r.Modes["valkey"][workload]
	faster := valkey[Rate] > redis[Rate]
	if _, fixedRate := valkey[ServersCPU]; fixedRate {
		faster = valkey[ServersCPU] < redis[ServersCPU]
	}
	if ok && (faster || !measured) {
		return "valkey"
	}
	return "redis"
}

func siteTargets() (all []Target) {
	for _, w := range []string{Site, SiteDisk} {
		all = append(all,
			least(w+", requests, remote / Redis", "remote", "redis", w, Rate, 1.5, 0),
			most(w+", servers' CPU time, remote / Redis", "remote", "redis", w, ServerCPU, 1, 0),
			most(w+", p99, remote / Redis", "remote", "redis", w, P99, 1, 0),
			least(w+", requests, front / Redis", "front", "redis", w, Rate, 0.7, 0))
	}
	for _, w := range []string{Site, SiteLarge} {
		all = append(all, overRelease("remote", w, 1.4), overRelease("front", w, 1.35), overRelease("proxy", w, 1.35))
	}
	for _, w := range [][2]string{{SiteLarge, Site}, {SiteLargeDisk, SiteDisk}} {
		for _, mode := range []string{"remote", "front"} {
			memory := fmt.Sprintf("%s, resident memory, %s / Redis", w[0], mode)
			all = append(all, rateKept(mode, w[0], w[1]), most(memory, mode, "redis", w[0], ResidentBytes, 1.1, 0))
		}
	}
	return all
}

// rateKept returns the target for the throughput among more sessions.
func rateKept(mode, large, small string) Target {
	name := fmt.Sprintf("%s / %s, requests, %s", large, small, mode)
	return Target{Name: name, Limit: 0.85, Unit: " ×",
		value: quotient(place{mode, large, Rate}, place{mode, small, Rate})}
}

// SiteBars returns the chart of the workload Site; ok is false if it was not measured.
func (r *Results) SiteBars() (b Bars, ok bool) {
	for _, mode := range SiteProducts {
		if sessions, ok := r.Get(mode, Site, Sessions); ok {
			title := whole(sessions) + " sessions of 2 KiB, 64 callers, one request in five writes: requests per second"
			return Bars{title, Site, Rate, whole}, true
		}
	}
	return b, false
}

// The site's section of bench/RESULTS.md is the first, and ends at targetsHeading.
const siteHeading, targetsHeading = "\n## A site with many sessions\n", "\n## Targets\n"

// CutSite splits bench/RESULTS.md around the site's section, which may be absent.
func CutSite(page string) (before, section, after string) {
	head, _, _ := strings.Cut(page, targetsHeading)
	before, _, _ = strings.Cut(head, siteHeading)
	return before, head[len(before):], page[len(head):]
}

// SiteSection returns the first section of bench/RESULTS.md, or "" if none of its workloads was measured. The section is complete in
// itself, so that it can be measured alone.
func (r *Results) SiteSection(modes, workloads []Label) string {
	tables := r.subsections(modes, workloads)
	if tables == "" {
		return ""
	}
	var s strings.Builder
	s.WriteString(siteHeading + "\nFrom `make bench-site`; see the [method](../docs/internals/benchmarking.md#a-site-with-many-sessions).\n")
	s.WriteString("In a ratio, *Redis* is the faster of Redis and Valkey in that workload. *Resident bytes* are per copy of a session.\n\n")
	judged := r.judge(append(siteTargets(), loginRate(), dueCPU(1_000)))
	writeTargets(&s, slices.DeleteFunc(judged, func(j Judgement) bool { return j.Verdict == Absent }))
	if chart, ok := r.SiteBars(); ok {
		fmt.Fprintf(&s, "\n![%s](../%s/%s)\n", chart.Title, chartDir, SiteChart)
	}
	s.WriteString(tables + "\n")
	r.writeModes(&s, slices.DeleteFunc(slices.Clone(modes), func(m Label) bool {
		return !slices.ContainsFunc(workloads, func(w Label) bool { return r.Modes[m.Name][w.Name] != nil })
	}))
	r.writeSettings(&s)
	return s.String()
}
