package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// upgradeWithRedis replaces three nodes of a release by today's, and the first one back, while Redis clients use every node that
// is in service. Like a load balancer, it takes a node out of service before it stops it. policy is the value of -split.
func upgradeWithRedis(release, today *version, policy string) (err error) {
	old, err := release.newBinary("upgrade-" + policy)
	if err != nil {
		return err
	}
	current := old.replacedBy(today.executable("sessnode"))
	nodes, err := newNodes(3)
	if err != nil {
		return err
	}
	defer killAll(nodes, &err)
	serve := func(n *node, b *binary) error {
		return n.serve(b, append(joinFlags(nodes), "-slots", "64", "-state-dir", "members", "-disc", n.name+".disk", "-redis", n.redisAddr,
			"-split", policy)...)
	}
	awaitCopies := func() error { return each(nodes, func(n *node) error { return n.awaitCopies(current, len(nodes)) }) }
	if err := each(nodes, func(n *node) error { return serve(n, old) }); err != nil {
		return err
	}
	if err := awaitCopies(); err != nil {
		return err
	}
	var load redisLoad
	running := make(map[*node]*binary) // nodes that were restarted
	for _, step := range []struct {
		node *node
		to   *binary
	}{{nodes[0], current}, {nodes[1], current}, {nodes[2], current}, {nodes[0], old}} {
		if err := load.roundOnEach(nodes); err != nil {
			return err
		}
		others := slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return n == step.node })
		err := load.during(others, func() error {
			if err := step.node.stopGracefully(); err != nil {
				return err
			}
			if err := serve(step.node, step.to); err != nil {
				return err
			}
			if err := awaitCopies(); err != nil || policy != "guard" {
				return err
			}
			running[step.node] = step.to
			return checkLinearizable(release, nodes, running, current)
		})
		if err != nil {
			return fmt.Errorf("while %s restarts: %w", step.node, err)
		}
	}
	if err := load.roundOnEach(nodes); err != nil {
		return err
	}
	for round := range load.rounds {
		if err := load.verify(nodes[round%len(nodes)], round); err != nil {
			return fmt.Errorf("after the upgrade: %w", err)
		}
	}
	fmt.Printf("from %s, -split %s: %d rounds of Redis commands, each checked on the next node and after the upgrade\n", release, policy, load.rounds)
	return nil
}

// redisLoad writes on one node and checks the result on the next, so that each version reads what the other has written.
type redisLoad struct{ rounds int }

// during runs rounds on the nodes until event returns.
func (l *redisLoad) during(nodes []*node, event func() error) error {
	done := make(chan error, 1)
	go func() { done <- event() }() // joined below
	for {
		if err := l.roundOnEach(nodes); err != nil {
			return errors.Join(err, <-done)
		}
		select {
		case err := <-done:
			return err
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func (l *redisLoad) roundOnEach(nodes []*node) error {
	for i, n := range nodes {
		if err := l.write(n); err != nil {
			return fmt.Errorf("%s: %w", n, err)
		}
		next := nodes[(i+1)%len(nodes)]
		if err := l.verify(next, l.rounds-1); err != nil {
			return fmt.Errorf("written on %s, read on %s: %w", n, next, err)
		}
	}
	return nil
}

// write counts the round, creates a string and a hash, logs a session out, and uses a deleted key again.
func (l *redisLoad) write(n *node) error {
	c, err := dialRedis(n.redisAddr)
	if err != nil {
		return err
	}
	defer c.Close()
	round := strconv.Itoa(l.rounds)
	l.rounds++
	return errors.Join(
		c.expect(fmt.Sprint(":", l.rounds), "INCR", "rounds"),
		c.expect("+OK", "SET", expressKey("kept", round), round, "EX", "3600"),
		c.expect(":1", "HSET", "cart:"+round, "round", round),
		c.expect("+OK", "SET", expressKey("ended", round), round, "EX", "3600"),
		c.expect(":1", "DEL", expressKey("ended", round)),
		c.expect(fmt.Sprint(":", min(l.rounds-1, 1)), "DEL", "reused"),
		c.expect("nil$", "GET", "reused"),
		c.expect("+OK", "SET", "reused", round),
	)
}

// verify checks what a round has written.
func (l *redisLoad) verify(n *node, number int) error {
	c, err := dialRedis(n.redisAddr)
	if err != nil {
		return err
	}
	defer c.Close()
	round := strconv.Itoa(number)
	// A late write must be dropped. DEL shows whether it was: unlike GET, it does not open the key for the next login.
	return errors.Join(
		c.expect("$"+round, "GET", expressKey("kept", round)),
		c.expect("$"+round, "HGET", "cart:"+round, "round"),
		c.expect("+OK", "SET", expressKey("ended", round), "late", "EX", "3600"),
		c.expect(":0", "DEL", expressKey("ended", round)),
		c.expect(fmt.Sprint("$", l.rounds-1), "GET", "reused"),
	)
}
