package client

import (
	"testing"

	"github.com/sessnode/sessnode/wire"
)

// A caller gives up when no reply is outstanding, so it must not overlook one that arrives just before it asks.
func TestReplyIsOutstandingUntilItIsTaken(t *testing.T) {
	conn := &wire.Conn{}
	c := &call{attempts: []attempt{{conn: conn, open: true}}}
	c.deliver(c.token, conn, peerReply{})
	if !c.asked(nil) {
		t.Error("no reply is outstanding, although one waits to be taken")
	}
	if got := len(c.takeEvents().replies); got != 1 || c.asked(nil) {
		t.Errorf("took %d replies, and another is outstanding: %v; want 1 and false", got, c.asked(nil))
	}
}
