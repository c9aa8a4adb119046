package report_test

import (
	"strings"
	"testing"

	"github.com/sessnode/sessnode/bench/peers/report"
	"github.com/sessnode/sessnode/bench/peers/rounds"
	"github.com/sessnode/sessnode/bench/peers/stand"
)

// Every target can be both missed and met by measured figures. A target on figures that are never measured would never fail.
func TestEveryTargetCanBeMissed(t *testing.T) {
	workloads := []string{report.Memory, report.Million, report.Failover, report.Nodes(3), report.Nodes(15)}
	for _, rate := range report.DueRates {
		workloads = append(workloads, report.Due(rate))
	}
	for _, w := range rounds.Workloads() {
		workloads = append(workloads, w.Name)
	}
	for _, w := range rounds.SiteLabels() {
		workloads = append(workloads, w.Name)
	}
	all := func(ours, theirs float64) *report.Results {
		r := &report.Results{}
		for _, m := range rounds.Modes() {
			for _, w := range workloads {
				value := ours
				if m.Name == "redis" || strings.HasPrefix(m.Name, "tomcat") || w == report.Nodes(3) || w == "incr-64" || w == "script-1" || m.Name == "valkey" {
					value = theirs
				}
				if strings.HasPrefix(w, report.SiteLarge) {
					value *= value
				}
				f := report.Figures{}
				for _, name := range []string{
					report.Rate, report.P50, report.CPU, report.Bytes, report.Allocs, report.LiveBytes, report.ResidentBytes, report.ServersCPU,
					report.PauseP99, report.Median, report.Worst, report.Longest, report.ServerCPU,
				} {
					f[name] = value
				}
				f[report.P99] = value * value
				r.Add(m.Name, w, f)
			}
		}
		for _, m := range stand.Managers() {
			for _, w := range rounds.ManagerLabels() {
				f := report.Figures{report.Rate: theirs}
				if m.Name == "tomcat-sessnode" {
					f = report.Figures{report.Rate: ours, report.ServerBytes: ours, report.Wrong: ours}
				}
				if strings.HasPrefix(w.Name, report.Tomcats(2, false)) {
					f[report.ServerBytes] = theirs
				}
				r.Add(m.Name, w.Name, f)
			}
		}
		for _, w := range rounds.SiteLabels() {
			r.Add("proxy", w.Name, report.Figures{report.Rate: ours})
			for _, m := range rounds.SiteModeLabels() {
				if strings.HasSuffix(m.Name, report.OfRelease("")) {
					r.Add(m.Name, w.Name, report.Figures{report.Rate: theirs})
				}
			}
		}
		for _, w := range rounds.ManagerLabels() {
			r.Add(report.OfRelease(report.OurManager), w.Name, report.Figures{report.Rate: theirs})
		}
		return r
	}
	missed := map[string]bool{}
	for _, r := range []*report.Results{all(1e9, 1), all(1, 1e9), all(0.5, 1)} {
		for _, j := range r.Judge() {
			missed[j.Target.Name] = missed[j.Target.Name] || j.Verdict == report.Missed
			if j.Verdict == report.Absent {
				t.Errorf("%s is not measured", j.Target.Name)
			}
		}
	}
	for name, m := range missed {
		if !m {
			t.Errorf("%s cannot be missed", name)
		}
	}
}
