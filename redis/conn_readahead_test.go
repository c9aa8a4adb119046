package redis

import (
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/client/clienttest"
)

func TestClientSendsAWholePipelineBeforeItReads(t *testing.T) {
	inBubble(t, func(t *testing.T, serve func(Config) *pipes) {
		c := serve(Config{Store: clienttest.NewStore(), CommandBytesMax: 4096}).dial(t)
		const count = 2000
		for round := range 2 {
			c.write(strings.Repeat("INCR a-counter-with-a-long-name\r\n", count))
			for i := range count {
				if got, want := c.receive(), strconv.Itoa(round*count+i+1); got != want {
					t.Fatalf("got %s, want %s", got, want)
				}
			}
		}
		if sent, err := io.WriteString(c.conn, strings.Repeat("PING\r\n", 200_000)); err == nil || sent > 400<<10 {
			t.Errorf("the server took %d bytes from a client that reads nothing: %v", sent, err)
		}
	})
}
