package report

import "fmt"

// TomcatCounts are the numbers of Tomcat servers with which session managers are compared, ascending.
var TomcatCounts = []int{2, 4}

// Tomcats returns the name of the workload for a number of Tomcat servers and a kind of routing.
func Tomcats(count int, sticky bool) string {
	if sticky {
		return fmt.Sprintf("tomcats-%d-sticky", count)
	}
	return fmt.Sprintf("tomcats-%d", count)
}

// OurManager is the mode of sessnode's session manager.
const OurManager = "tomcat-sessnode"

const backupManager = "tomcat-backup"

var otherManagers = []string{"tomcat-delta", backupManager, "tomcat-redisson"}

// managerTargets returns the targets of the session manager for Tomcat.
func managerTargets() (all []Target) {
	for _, count := range TomcatCounts {
		all = append(all, overBestManager(count))
	}
	for _, count := range TomcatCounts {
		name := fmt.Sprintf("%d Tomcats, sticky, sessnode / BackupManager", count)
		all = append(all, least(name, OurManager, backupManager, Tomcats(count, true), Rate, 1, 0))
	}
	all = append(all, trafficGrowth("not sticky", false), trafficGrowth("sticky", true), managerFaults())
	for _, count := range TomcatCounts {
		all = append(all, overRelease(OurManager, Tomcats(count, false), 1.2))
	}
	return all
}

// overBestManager compares with the fastest of the others, even if some of its answers were wrong.
func overBestManager(count int) Target {
	name, workload := fmt.Sprintf("%d Tomcats, not sticky, sessnode / the best other", count), Tomcats(count, false)
	return Target{Name: name, Limit: 2, Unit: " ×", value: func(r *Results) (float64, bool) {
		ours, measured := r.Get(OurManager, workload, Rate)
		best := 0.0
		for _, other := range otherManagers {
			rate, ok := r.Get(other, workload, Rate)
			best, measured = max(best, rate), measured && ok
		}
		return ours / best, measured
	}}
}

// trafficGrowth allows a tenth more, because the share of packet headers varies with the batching of requests.
func trafficGrowth(routing string, sticky bool) Target {
	few, many := TomcatCounts[0], TomcatCounts[len(TomcatCounts)-1]
	name := fmt.Sprintf("bytes between servers, sessnode, %s, %d Tomcats / %d", routing, many, few)
	return Target{Name: name, AtMost: true, Limit: 1.1, Unit: " ×",
		value: quotient(place{OurManager, Tomcats(many, sticky), ServerBytes}, place{OurManager, Tomcats(few, sticky), ServerBytes})}
}

func managerFaults() Target {
	return Target{Name: "wrong or failed requests, sessnode in Tomcat", AtMost: true, value: func(r *Results) (faults float64, ok bool) {
		for _, f := range r.Modes[OurManager] {
			faults, ok = faults+f[Wrong]+f[Failed], true
		}
		return faults, ok
	}}
}
