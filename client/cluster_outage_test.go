package client_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/replica"
)

// A node that is alone for two seconds restarts the slots of the others as empty, and lacks the sessions that begin meanwhile.
func TestNoSessionIsMissingWhenANodeReturns(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		_, cl := c.server("10.0.1.1")
		defer func() { must(t, cl.Close()) }()
		emptied := 0
		for round, outage := range []time.Duration{3000, 4000, 2500, 2000, 3500, 4000} {
			ill := round / 4
			began := time.Now()
			c.Isolate(fmt.Sprint("10.0.0.", ill+1))
			time.Sleep(time.Second)
			keys := make([]replica.Key, 16)
			for i := range keys {
				keys[i] = replica.Key{App: client.AppDefault, ID: fmt.Sprint("basket-", round, "-", i)}
				_, err := cl.Commit(t.Context(), &replica.Commit{Key: keys[i], Create: true})
				must(t, err)
			}
			time.Sleep(outage*time.Millisecond - time.Since(began))
			if c.Nodes[ill].Metrics().Emptied.After(began) {
				emptied++
			}
			c.Heal()
			_, fresh := c.server(fmt.Sprint("10.0.2.", round+1))
			var readers sync.WaitGroup
			for i, key := range keys {
				readers.Go(func() {
					keepLoading(t, []*client.Client{cl, cl, cl, fresh}[i%4], key, time.Duration(i)*time.Millisecond)
				})
			}
			readers.Wait()
			must(t, fresh.Close())
			time.Sleep(4 * time.Second)
		}
		if emptied < 2 {
			t.Errorf("slots were restarted as empty in %d outages: this shows too little", emptied)
		}
	})
}

// keepLoading loads a session for two seconds, after a delay.
func keepLoading(t *testing.T, cl *client.Client, key replica.Key, delay time.Duration) {
	time.Sleep(delay)
	for until := time.Now().Add(2 * time.Second); time.Now().Before(until); time.Sleep(16 * time.Millisecond) {
		if _, err := cl.Load(t.Context(), &replica.Load{Key: key}); err != nil {
			t.Errorf("load of %s: %v", key.ID, err)
			return
		}
	}
}
