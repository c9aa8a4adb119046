package proxy

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sessnode/sessnode/internal/background"
	"github.com/sessnode/sessnode/internal/sleep"
)

// Warnings are sent within warnCheckEvery of a change, and repeated before the nodes forget them.
const (
	warnCheckEvery  = time.Second
	warnRepeatEvery = 10 * time.Second
	warnTimeout     = time.Second
)

// ShowWarnings sends warnings to all members, whose status shows them, until stop is called. A Redis server whose store is the cluster
// calls this itself.
func (c *Cluster) ShowWarnings(list func() []string) (stop func()) {
	return c.keepTelling("warn", func() string { return strings.Join(list(), "\n") }, func([][]byte) {})
}

// ShowRules makes the members compare a digest of the proxy's session rules with their own and those of the application's other proxies,
// until stop is called. A Redis server whose store is the cluster calls this itself.
func (c *Cluster) ShowRules(app string, digest uint32) (stop func()) {
	differed := false
	return c.keepTelling("rules", func() string { return fmt.Sprintf("%d %s", digest, app) }, func(answers [][]byte) {
		var warnings []string
		differs := slices.ContainsFunc(answers, func(answer []byte) bool { return json.Unmarshal(answer, &warnings) == nil && len(warnings) > 0 })
		if differs && !differed {
			c.conf.Log.Warn("a node reports that session rules differ", "warning", warnings[0])
		}
		differed = differs
	})
}

// keepTelling sends an admin command to all members while its argument is not empty, until stop is called.
func (c *Cluster) keepTelling(command string, argument func() string, answered func([][]byte)) (stop func()) {
	return background.Go(context.Background(), func(ctx context.Context) {
		var sent string
		var sentAt time.Time
		for ; ctx.Err() == nil; sleep.For(ctx, warnCheckEvery) {
			text := argument()
			if text != "" && c.Client() != nil && (text != sent || time.Since(sentAt) >= warnRepeatEvery) {
				sent, sentAt = text, time.Now()
				answered(c.tell(ctx, command, text))
			}
		}
	})
}

func (c *Cluster) tell(ctx context.Context, command, argument string) (answers [][]byte) {
	for _, m := range c.client.Members() {
		attempt, cancel := context.WithTimeout(ctx, warnTimeout)
		if answer, err := c.client.Admin(attempt, m.Addr, command, argument); err == nil { // It is repeated, and earlier releases refuse it.
			answers = append(answers, answer)
		}
		cancel()
	}
	return answers
}
