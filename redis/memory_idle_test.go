package redis

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// After a peak, the node drops its remembered requests in several steps, and then its slots are idle. It must count what is left.
func TestIdleNodeCountsNoDroppedRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, c := nodeWithSkippingClock(t, &atomic.Int64{})
		const logouts = 3000
		for i := range logouts {
			playCommands(c, "express", "SET K ann EX 86400;DEL K", map[string]string{"K": fmt.Sprintf("sess:%032d", i)})
		}
		time.Sleep(30 * time.Second)
		if m := n.Status().Memory; m.UsedBytes != m.EndedBytes {
			t.Errorf("%d bytes are counted, but only the %d bytes of the logouts are left", m.UsedBytes, m.EndedBytes)
		}
	})
}
