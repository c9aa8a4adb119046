package failover

import (
	"os"
	"regexp"
	"testing"
	"time"
)

func TestManualShowsTheTimers(t *testing.T) {
	c := Config{}.withDefaults()
	timers := map[string]time.Duration{
		"heartbeatEvery": c.heartbeatEvery(), "graceLease": c.graceLease(), "suspectAfter": c.suspectAfter(), "promiseFor": c.promiseFor(),
		"witnessAfter": c.witnessAfter(), "usefulWithin": c.usefulWithin(), "relayAfter": c.relayAfter(), "transferTimeout": c.transferTimeout(),
		"reuniteWithin": c.reuniteWithin(), "StuckAfter": c.StuckAfter, "emptyAfter": c.emptyAfter(),
	}
	page, err := os.ReadFile("../docs/internals/failover.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := regexp.MustCompile("(?m)^\\| `(\\w+)` \\|.*\\| ([\\d.]+) (m?s) \\|$").FindAllStringSubmatch(string(page), -1)
	if len(rows) != len(timers) {
		t.Errorf("the page shows %d timers, want %d", len(rows), len(timers))
	}
	for _, row := range rows {
		if got, err := time.ParseDuration(row[2] + row[3]); err != nil || got != timers[row[1]] {
			t.Errorf("the page gives %s as %s %s, want %v", row[1], row[2], row[3], timers[row[1]])
		}
	}
}
