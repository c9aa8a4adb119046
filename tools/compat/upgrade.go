package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// upgradeSlots also sets the rate of requests, one a second for each slot. With the nodes' default of 1024 a busy machine cannot keep up,
// and they refuse requests as overloaded.
var upgradeSlots = 128

// upgradeRateMax is the number of requests a second that all upgrades with Go clients send together. Two cores can keep up with it.
const upgradeRateMax = 1024

// upgradesMax is how many clusters are upgraded at once. With all of them, a slow machine stalls nodes for longer than their lease.
const upgradesMax = 5

// upgradePolicies are the values of -split to upgrade under, with commas.
var upgradePolicies = "available,guard"

// checkUpgrade replaces the nodes of each release by today's under -split available. It repeats that under other policies and with consumer
// groups for the releases that repeatedFrom chooses. The upgrades mostly wait, so they run side by side within the limits above.
func checkUpgrade(v *versions) error {
	if err := each(v.all(), (*version).build); err != nil {
		return err
	}
	var withGo, tasks []task
	running := make(chan struct{}, max(upgradeRateMax/max(upgradeSlots, 1), 1))
	repeated := repeatedFrom(v.releases)
	for _, release := range v.releases {
		isRepeated := slices.Contains(repeated, release)
		for policy := range strings.FieldsFuncSeq(upgradePolicies, func(r rune) bool { return r == ',' }) {
			if policy != "available" && !isRepeated {
				continue
			}
			name := "upgrade from " + release.name + " under -split " + policy
			withGo = append(withGo, task{name + " with Go clients", func() error {
				running <- struct{}{}
				defer func() { <-running }()
				return upgradeWithGo(release, v.today, policy)
			}})
			if release.hasStorage {
				tasks = append(tasks, task{name + " with disks and Redis clients", func() error { return upgradeWithRedis(release, v.today, policy) }})
			}
			if release.hasRules && policy == "available" {
				tasks = append(tasks, task{name + " with merging, a maximum age and sites", func() error { return upgradeWithRules(release, v.today) }})
			}
		}
		if upgradeEvents && isRepeated {
			tasks = append(tasks, task{"upgrade from " + release.name + " with consumer groups", func() error { return upgradeWithGroups(release, v.today) }})
		}
	}
	if len(withGo)+len(tasks) == 0 {
		return fmt.Errorf("there is no upgrade from %v under -split %q: choose another release or policy", v.releases, upgradePolicies)
	}
	if upgradeSlots >= upgradeRateMax { // One upgrade with Go clients leaves no room for anything else.
		return errors.Join(runTasks(tasks, upgradesMax), runTasks(withGo, upgradesMax))
	}
	return runTasks(append(withGo, tasks...), upgradesMax)
}

// repeatedFrom returns the oldest and the newest of the releases that have the Redis protocol, which the load of most upgrades needs. So a
// new release adds only its upgrade under -split available.
func repeatedFrom(releases []*version) []*version {
	able := slices.DeleteFunc(slices.Clone(releases), func(release *version) bool { return !release.hasStorage })
	if len(able) <= 2 {
		return able
	}
	return []*version{able[0], able[len(able)-1]}
}

// upgradeWithGo replaces the nodes of a release by today's while Go clients use them. policy is the value of -split.
func upgradeWithGo(release, today *version, policy string) error {
	figures, err := output(release.work, today.executable("sessnode"),
		"bench", "rolling", "-from", release.executable("sessnode"), "-serve", fmt.Sprintf("-slots %d -lease %s -split %s", upgradeSlots, lease, policy), "-check")
	if err == nil {
		fmt.Printf("from %s, -split %s:\n%s", release, policy, figures)
	}
	return err
}
