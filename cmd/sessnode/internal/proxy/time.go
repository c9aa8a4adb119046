package proxy

import (
	"context"
	"encoding/json"
	"time"

	"github.com/sessnode/sessnode/internal/sleep"
)

// Deadlines are stored in the nodes' time, which does not follow a jump of the machines' clocks at once. So the proxy asks for that time.
const (
	timeAskEvery = time.Second
	// The time is asked more often while it differs from this machine's, because it is then about to change.
	timeAskSoon = 100 * time.Millisecond
	// timeErrorMax bounds the round trip of a sample, and is the difference that is ignored.
	timeErrorMax = time.Second
	timeValidFor = time.Minute
)

// timeSample is a node's answer, and when it came.
type timeSample struct {
	nodeTime, takenAt time.Time
	setBack           time.Duration
}

// Time is like that of a node. It returns this machine's time if that is close, or if no node has told its own.
func (c *Cluster) Time() (now time.Time, setBack time.Duration) {
	now = time.Now().Round(0)
	if s := c.time.Load(); s != nil {
		if age := time.Since(s.takenAt); age < timeValidFor && s.nodeTime.Add(age).Sub(now).Abs() > timeErrorMax {
			return s.nodeTime.Add(age), s.setBack
		}
	}
	return now, 0
}

// followTime keeps Time current until ctx is done.
func (c *Cluster) followTime(ctx context.Context) {
	for next, pause := 0, time.Duration(0); sleep.For(ctx, pause); {
		if members := c.client.Members(); len(members) > 0 && !c.askTime(ctx, members[next%len(members)].Addr) {
			next++ // The member is away, or runs an earlier release.
		}
		pause = timeAskEvery
		if now, _ := c.Time(); time.Since(now).Abs() > timeErrorMax {
			pause = timeAskSoon
		}
	}
}

func (c *Cluster) askTime(ctx context.Context, addr string) bool {
	asked := time.Now()
	ctx, cancel := context.WithTimeout(ctx, timeErrorMax)
	defer cancel()
	var millis [2]int64
	if answer, err := c.client.Admin(ctx, addr, "time", ""); err != nil || json.Unmarshal(answer, &millis) != nil || time.Since(asked) > timeErrorMax {
		return false
	}
	c.time.Store(&timeSample{time.UnixMilli(millis[0]), asked.Add(time.Since(asked) / 2), time.Duration(millis[1]) * time.Millisecond})
	return true
}
