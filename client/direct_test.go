package client

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/sessnode/sessnode/replica"
	"github.com/sessnode/sessnode/wire"
)

// TestPrimaryWhoseBackupAnswers: a primary whose commits its backups answer is silent itself, and yet lives. One commit without an answer,
// whose backup may have died, does not make it suspect.
func TestPrimaryWhoseBackupAnswers(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, f *fakeCluster) {
		primary, backup := f.nodes[0], f.nodes[1]
		primary.says(func(conn *wire.Conn, req *replica.Request) *replica.Reply {
			if req.Commit.Key.ID == "stuck" {
				return nil
			}
			return answeredBy(backup)(conn, req)
		})
		c := f.dial(f.config())
		defer c.Close()
		backup.says(silent)
		var waiting sync.WaitGroup
		waiting.Go(func() {
			ctx, stop := context.WithTimeout(t.Context(), time.Second)
			defer stop()
			_, _ = c.Commit(ctx, &replica.Commit{Key: replica.Key{App: "shop", ID: "stuck"}}) // fails in the end
		})
		for range 40 {
			if _, err := c.Commit(t.Context(), &replica.Commit{Key: replica.Key{App: "shop", ID: "other"}}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(20 * time.Millisecond)
		}
		waiting.Wait()
		for _, a := range backup.requests() {
			if a.req.Commit.Key.ID != "stuck" {
				t.Error("a commit went to another node than the primary")
				break
			}
		}
	})
}

// TestBackupAnswersBeforeItsLayout: a node knows the client once that has asked for the layout, and its answers take another lane than the
// layout. The primary does not answer a second time.
func TestBackupAnswersBeforeItsLayout(t *testing.T) {
	inCluster(t, 2, func(t *testing.T, f *fakeCluster) {
		primary, backup := f.nodes[0], f.nodes[1]
		backup.mu.Lock()
		backup.greets = func(*wire.Conn) {}
		backup.mu.Unlock()
		primary.says(answeredBy(backup))
		c := f.dial(f.config())
		defer c.Close()
		ctx, stop := context.WithTimeout(t.Context(), attemptTimeoutMin/2)
		defer stop()
		if _, err := c.Commit(ctx, &replica.Commit{Key: replica.Key{App: "shop", ID: "first"}}); err != nil {
			t.Errorf("the backup's answer was dropped: %v", err)
		}
	})
}

// answeredBy is the script of a primary whose backup answers in its place.
func answeredBy(backup *fakeNode) func(*wire.Conn, *replica.Request) *replica.Reply {
	return func(conn *wire.Conn, req *replica.Request) *replica.Reply {
		r := ok(conn, req)
		r.Token = req.Token
		backup.mu.Lock()
		defer backup.mu.Unlock()
		must(backup.cluster.t, backup.conns[0].Send(smallLane, &appender{r}))
		return nil
	}
}
