package main

import "fmt"

// upgradeSlots also sets the rate of requests, one a second for each slot. With the nodes' default of 1024 a busy machine cannot keep up,
// and they refuse requests as overloaded.
var upgradeSlots = "128"

// checkUpgrade replaces the nodes of each release by today's. The upgrades run side by side, because they mostly wait.
func checkUpgrade(v *versions) error {
	if err := each(v.all(), (*version).build); err != nil {
		return err
	}
	var tasks []task
	for _, release := range v.releases {
		tasks = append(tasks, task{"upgrade from " + release.name + " with Go clients", func() error {
			figures, err := output(release.work, v.today.executable("sessnode"),
				"bench", "rolling", "-from", release.executable("sessnode"), "-serve", "-slots "+upgradeSlots+" -lease "+lease, "-check")
			if err == nil {
				fmt.Printf("from %s:\n%s", release, figures)
			}
			return err
		}})
		if release.hasStorage {
			tasks = append(tasks, task{"upgrade from " + release.name + " with disks and Redis clients", func() error {
				return upgradeWithRedis(release, v.today)
			}})
		}
	}
	return runTasks(tasks)
}
