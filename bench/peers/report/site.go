package report

import (
	"fmt"

	"github.com/sessnode/sessnode/bench/peers/internal/format"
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
			title := format.Whole(sessions) + " sessions of 2 KiB, 64 callers, one request in five writes: requests per second"
			return Bars{title, Site, Rate, format.Whole}, true
		}
	}
	return b, false
}
