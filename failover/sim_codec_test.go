package failover_test

import (
	"testing"
	"time"

	"github.com/sessnode/sessnode/internal/cluster/codec"
	"github.com/sessnode/sessnode/replica"
)

// The monotonic clocks of two nodes differ, so the simulation must convert the last access of a session as the real codec does.
func TestSimulationSendsAgesAsTheCodecDoes(t *testing.T) {
	const sentAt, receivedAt = 2 * time.Hour, time.Hour
	stamp := replica.Stamp{Clock: 1, Boot: 1}
	session := &replica.Session{Key: keyOf("session-1"), Born: stamp, Stamp: stamp, Touched: stamp, Accessed: sentAt - time.Second}
	parts := []replica.Part{{Session: session}}
	entry := replica.Entry{Seq: 1, Parts: parts}
	for _, m := range []replica.Message{
		&replica.Update{Entry: entry},
		&replica.Tail{Entries: []replica.Entry{entry}},
		&replica.Snapshot{Parts: parts},
		&replica.Offer{Parts: parts},
		&replica.Fetched{Parts: parts},
	} {
		frame, _, err := codec.ParseFrame(codec.AppendMessage(nil, m, sentAt), 1<<20)
		if err != nil {
			t.Fatalf("%T: %v", m, err)
		}
		decoded, err := codec.Decode(frame, receivedAt)
		if err != nil {
			t.Fatalf("%T: %v", m, err)
		}
		got := partsOf(asReceived(m, receivedAt-sentAt))[0].Session.Accessed
		want := partsOf(decoded)[0].Session.Accessed
		if got != want {
			t.Errorf("%T arrives with the last access %v, want %v", m, got, want)
		}
	}
}
