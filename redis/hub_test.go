package redis

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/internal/events/pubsub"
	"github.com/sessnode/sessnode/replica"
)

// A refused subscription changes nothing, and one that ends frees its room.
func TestSubscriptionsOfAServerAreBounded(t *testing.T) {
	var shapes []channel
	for i := range pubsub.PatternCostMax + 1 {
		shapes = append(shapes, channel{Name: fmt.Sprintf("*%d*", i), IsPattern: true})
	}
	for usedBytes, channels := range map[int][]channel{0: shapes, subscriptionBytesMax - 1: {{Name: "a"}, {Name: "b"}}} {
		h, in := newHub(clienttest.NewStore(), slog.New(slog.DiscardHandler)), &inbox{}
		h.sizeBytes = usedBytes
		if _, err := h.add("app", in, channels); err == nil || !strings.Contains(err.Error(), "the limit is") {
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
		h, payload := newHub(clienttest.NewStore(), slog.New(slog.DiscardHandler)), strings.Repeat("m", replica.MessageBytesMax)
		var inboxes []*inbox
		var f *follower
		disconnected := 0
		for i := range 20 {
			in, channels := h.open(func() { disconnected++ }), []channel{{Name: "all"}, {Name: fmt.Sprint(i)}}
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
				in.take(64 << 10)
			}
		}
		if got := h.backlog.sizeBytes.Load(); got != 0 {
			t.Errorf("%d bytes are counted after all were sent", got)
		}
	})
}
