package main

import "testing"

func TestPlannedUpgrades(t *testing.T) {
	for name, test := range map[string]struct {
		release                *version
		slots                  int
		wantWithGo, wantOthers int
	}{
		"v0.1":                  {&version{isSuperseded: true}, upgradeSlotsDefault, 1, 0},
		"v0.2":                  {&version{commit: storageRelease, hasStorage: true, isSuperseded: true}, upgradeSlotsDefault, 2, 2},
		"the last of the older": {&version{hasStorage: true, hasRules: true, isSuperseded: true}, upgradeSlotsDefault, 1, 2},
		"the newest":            {&version{hasStorage: true, hasRules: true}, upgradeSlotsDefault, 2, 3},
		"more slots":            {&version{hasStorage: true, hasRules: true}, 1024, 2, 0},
	} {
		withGo, others := planUpgrades(&versions{releases: []*version{test.release}}, test.slots)
		if len(withGo) != test.wantWithGo || len(others) != test.wantOthers {
			t.Errorf("%s: got %q and %q, want %d and %d upgrades", name, withGo, others, test.wantWithGo, test.wantOthers)
		}
	}
}
