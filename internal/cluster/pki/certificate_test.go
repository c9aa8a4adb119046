package pki

import (
	"testing"
	"time"
)

func TestLeafIsRenewed(t *testing.T) {
	now := time.Now()
	source, err := newLeafSource(testKey(t, 1), RoleNode, "n", func() time.Time { return now })
	if err != nil {
		t.Fatal(err)
	}
	first, _ := source.get()
	now = now.Add(leafRenew - time.Second)
	if again, _ := source.get(); again != first {
		t.Error("renewed too early")
	}
	now = now.Add(2 * time.Second)
	second, err := source.get()
	if err != nil || second == first {
		t.Errorf("not renewed: %v", err)
	}
	now = now.Add(-365 * 24 * time.Hour)
	if third, err := source.get(); err != nil || third == second {
		t.Errorf("not renewed after the clock was set back: %v", err)
	}
}
