package redis

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/internal/events/pubsub"
	"github.com/sessnode/sessnode/internal/harness/testenv"
	"github.com/sessnode/sessnode/internal/sleep"
	"github.com/sessnode/sessnode/replica"
)

func TestHundredThousandSubscriptionsOnOneConnection(t *testing.T) {
	testenv.Slow(t)
	inBubble(t, func(t *testing.T, serve func(Config) *pipes) {
		const pairs = 50_001
		var requests atomic.Int64
		base := clienttest.NewStore()
		subscriber := serve(Config{Store: &hookedStore{Store: base, listen: func(ctx context.Context, _ *replica.List) error {
			requests.Add(1)
			sleep.For(ctx, time.Millisecond)
			return nil
		}}}).dial(t)
		var pipeline strings.Builder
		var want []string
		for i := range pairs {
			fmt.Fprintf(&pipeline, "SUBSCRIBE user:%[1]d:a\r\nPSUBSCRIBE user:%[1]d:*\r\n", i)
			want = append(want, fmt.Sprintf("[subscribe user:%d:a %d]", i, 2*i+1), fmt.Sprintf("[psubscribe user:%d:* %d]", i, 2*i+2))
		}
		subscriber.writeAside(pipeline.String())
		if subscriber.receives(want); requests.Load() > pairs/10 {
			t.Errorf("the pipeline took %d requests, want its commands to share them", requests.Load())
		}
		c := serve(Config{Store: base}).dial(t)
		c.transcript("PUBSUB NUMPAT → 50001\nPUBSUB CHANNELS *:[15]0000:a → [user:10000:a user:50000:a]\nPUBLISH user:7:a x → 2")
		subscriber.hears("[message user:7:a x]", "[pmessage user:7:* user:7:a x]")
		_ = subscriber.conn.Close()
		time.Sleep(time.Second)
		c.transcript("PUBSUB NUMPAT → 0\nPUBSUB CHANNELS → []")
	})
}

// A refused subscription changes nothing, and one that ends frees its room.
func TestSubscriptionsOfAServerAreBounded(t *testing.T) {
	var shapes []channel
	for i := range pubsub.PatternCostMax + 1 {
		shapes = append(shapes, channel{Name: fmt.Sprintf("*%d*", i), IsPattern: true})
	}
	for usedBytes, channels := range map[int][]channel{0: shapes, subscriptionBytesMax - 1: {{Name: "a"}, {Name: "b"}}} {
		h, in := &New(Config{Store: clienttest.NewStore()}).hub, &inbox{}
		h.sizeBytes = usedBytes
		if _, err := h.add("app", in, channels); err == nil || !atLimit.MatchString(err.Error()) {
			t.Errorf("%d subscriptions: %v, want a limit", len(channels), err)
		}
		if _, err := h.add("app", in, channels[1:]); err != nil {
			t.Fatalf("with one less: %v", err)
		}
		if h.remove("app", in, channels[1:]); h.sizeBytes != usedBytes || h.count != 0 || len(h.apps) > 0 {
			t.Errorf("%d bytes, %d subscriptions and %d applications are left", h.sizeBytes-usedBytes, h.count, len(h.apps))
		}
	}
}

// No inbox reaches its own limit here.
func TestBacklogOfAServerIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, payload := &New(Config{Store: clienttest.NewStore()}).hub, strings.Repeat("m", replica.MessageBytesMax)
		var inboxes []*inbox
		var f *follower
		disconnected := 0
		for i := range 20 {
			in, channels := &inbox{backlog: &h.backlog, disconnect: func() { disconnected++ }}, []channel{{Name: "all"}, {Name: fmt.Sprint(i)}}
			h.backlog.inboxes.Store(in, nil)
			followers, err := h.add("app", in, channels)
			if err != nil {
				t.Fatal(err)
			}
			defer h.remove("app", in, channels)
			inboxes, f = append(inboxes, in), followers[0]
		}
		for range 30 {
			h.deliver(f, &message{channel: "all", payload: payload})
		}
		if disconnected > 0 {
			t.Errorf("%d clients were disconnected for 15 MiB that they share", disconnected)
		}
		for i := range 19 * 30 {
			h.deliver(f, &message{channel: fmt.Sprint(1 + i%19), payload: payload})
		}
		if got := h.backlog.sizeBytes.Load(); got > backlogBytesMax || disconnected == 0 || inboxes[0].hasOverflowed() {
			t.Errorf("%d bytes wait, %d clients were disconnected, the one with the least: %v", got, disconnected, inboxes[0].hasOverflowed())
		}
		for _, in := range inboxes {
			for in.waitingBytes() > 0 {
				in.take()
			}
		}
		if got := h.backlog.sizeBytes.Load(); got != 0 {
			t.Errorf("%d bytes are counted after all were sent", got)
		}
	})
}
