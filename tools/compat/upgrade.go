package main

import (
	"errors"
	"fmt"
	"strings"
)

const upgradeSlotsDefault = 128

// upgradeSlots also sets the rate of requests, one a second for each slot. With the nodes' default of 1024 a busy machine cannot keep up,
// and they refuse requests as overloaded. Only the upgrades with Go clients depend on it, so another value leaves out those with Redis clients.
var upgradeSlots = upgradeSlotsDefault

// upgradeRateMax is the number of requests a second that all upgrades with Go clients send together. Two cores can keep up with it.
const upgradeRateMax = 1024

// upgradesMax is how many clusters are upgraded at once. With all of them, a slow machine stalls nodes for longer than their lease.
const upgradesMax = 5

// upgradePolicies are the values of -split to upgrade under, with commas.
var upgradePolicies = "available,guard"

// checkUpgrade runs the upgrades of planUpgrades. They mostly wait, so they run side by side within the limits above.
func checkUpgrade(v *versions) error {
	if err := each(v.all(), (*version).build); err != nil {
		return err
	}
	withGo, tasks := planUpgrades(v, upgradeSlots)
	if len(withGo)+len(tasks) == 0 {
		return fmt.Errorf("there is no upgrade from %v under -split %q: choose another release or policy", v.releases, upgradePolicies)
	}
	if upgradeSlots >= upgradeRateMax { // One upgrade with Go clients leaves no room for anything else.
		return errors.Join(runTasks(tasks, upgradesMax), runTasks(withGo, upgradesMax))
	}
	return runTasks(append(withGo, tasks...), upgradesMax)
}

// planUpgrades returns the upgrades with Go clients, and the others. Each release is upgraded under -split available, and some also under
// other policies and with consumer groups.
func planUpgrades(v *versions, slots int) (withGo, others []task) {
	running := make(chan struct{}, max(upgradeRateMax/max(slots, 1), 1))
	for _, release := range v.releases {
		for policy := range strings.FieldsFuncSeq(upgradePolicies, func(r rune) bool { return r == ',' }) {
			if policy != "available" && !release.getsEveryUpgrade() {
				continue
			}
			name := "upgrade from " + release.name + " under -split " + policy
			withGo = append(withGo, task{name + " with Go clients", func() error {
				running <- struct{}{}
				defer func() { <-running }()
				return upgradeWithGo(release, v.today, policy, slots)
			}})
			if slots != upgradeSlotsDefault {
				continue
			}
			if release.hasStorage {
				others = append(others, task{name + " with disks and Redis clients", func() error { return upgradeWithRedis(release, v.today, policy) }})
			}
			if release.hasRules && policy == "available" {
				others = append(others, task{name + " with merging, a maximum age and sites", func() error { return upgradeWithRules(release, v.today) }})
			}
		}
		if upgradeEvents && release.getsEveryUpgrade() {
			others = append(others, task{"upgrade from " + release.name + " with consumer groups", func() error { return upgradeWithGroups(release, v.today) }})
		}
	}
	return withGo, others
}

// getsEveryUpgrade is true for the oldest and the newest release with the Redis protocol, which the load of most upgrades needs, and for such
// a revision that -from names. So a new release adds only the upgrades under -split available.
func (v *version) getsEveryUpgrade() bool {
	return v.commit == storageRelease || v.hasStorage && !v.isSuperseded
}

// upgradeWithGo replaces the nodes of a release by today's while Go clients use them. policy is the value of -split.
func upgradeWithGo(release, today *version, policy string, slots int) error {
	figures, err := output(release.work, today.executable("sessnode"),
		"bench", "rolling", "-from", release.executable("sessnode"), "-serve", fmt.Sprintf("-slots %d -lease %s -split %s", slots, lease, policy), "-check")
	if err == nil {
		fmt.Printf("from %s, -split %s:\n%s", release, policy, figures)
	}
	return err
}
