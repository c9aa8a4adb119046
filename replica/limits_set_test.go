package replica

import (
	"strings"
	"testing"
)

func TestSetsDoNotOutgrowSessionsBesideOldMembers(t *testing.T) {
	const bucket = AttrRedisSetPrefix + "00"
	r := newRig(t, 1, func(c *Config) { c.Limits.SessionBytesMax = 1000 })
	r.must(create("large", bucket, strings.Repeat("x", 5000)))
	r.primary().cfg.LargeSetsUnsupported = true
	r.must(create("small", bucket, "x"))
	for id, sizeBytes := range map[string]int{"small": 1000, "large": 5001} {
		got := r.commit(set(id, bucket, strings.Repeat("x", sizeBytes)))
		if got.Status != StatusTooLarge || !strings.Contains(got.Detail, "upgraded") {
			t.Errorf("the %s set grows: got %v %q, want a refusal that names the upgrade", id, got.Status, got.Detail)
		}
	}
	r.must(set("large", bucket, strings.Repeat("x", 4000)))
}

func TestSetBeyondItsLimitMayShrink(t *testing.T) {
	const bucket = AttrRedisSetPrefix + "00"
	r := newRig(t, 1, func(c *Config) { c.Limits.SessionBytesMax = 2000 })
	r.must(create("tag", bucket, strings.Repeat("x", 20_000)))
	r.primary().cfg.Limits.SessionBytesMax = 1000
	r.must(set("tag", bucket, strings.Repeat("x", 19_000)))
	if got := r.commit(set("tag", bucket, strings.Repeat("x", 19_001))); got.Status != StatusTooLarge {
		t.Errorf("the set grows: got %v, want %v", got.Status, StatusTooLarge)
	}
}
