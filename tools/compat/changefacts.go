package main

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// changeFacts records results that some release has changed, so that exceptions.txt must name each change, and nothing changes them again
// unnoticed. The version has storage.
func (v *version) changeFacts(all facts) (err error) {
	b, err := v.newBinary("changes")
	if err != nil {
		return err
	}
	nodes, err := newNodes(1)
	if err != nil {
		return err
	}
	defer killAll(nodes, &err)
	n := nodes[0]
	n.token = "fedcba9876543210fedcba9876543210"
	flags := []string{"-slots", "64", "-state-dir", "none", "-redis", n.redisAddr}
	if v.hasEvents {
		flags = append(flags, "-redis-rules", "user:user=visit:*")
	}
	if err := n.serve(b.with("SESSNODE_ADMIN_TOKEN="+n.token), flags...); err != nil {
		return err
	}
	if err := n.awaitCopies(b, 1); err != nil {
		return err
	}
	if err := n.staleWriteFacts(all); err != nil || !v.hasEvents {
		return err
	}
	b = b.with("SESSNODE_NODE="+n.addr, "SESSNODE_KEY_FILE=cluster.key")
	return errors.Join(n.changedReplyFacts(all), b.changedCodeFacts(all, n), b.shownKeyFacts(all, n), n.tokenFacts(all))
}

// staleWriteFacts records which keys the default rules protect against a write after a logout.
func (n *node) staleWriteFacts(all facts) error {
	const id = "jF4D8yHBSpcfOU7S-2RGMzGCbotCszL-"
	slow, err := dialRedis(n.redisAddr) // This request reads the session before the logout, and saves it afterwards.
	if err != nil {
		return err
	}
	defer slow.Close()
	for _, key := range []string{"sess:" + id, "sess:shop:" + id, "sess:9f2c51d07a3be884", "PHPREDIS_SESSION:short", "my-session:1"} {
		save := []string{"SET", key, "ann", "EX", "3600"}
		err := errors.Join(n.expect("+OK", save...), slow.expect("$ann", "GET", key), n.expect(":1", "DEL", key), slow.expect("+OK", save...))
		if err != nil {
			return err
		}
		reply, err := n.do("EXISTS", key)
		if err != nil {
			return err
		}
		all["stale write to "+key] = either(reply == ":0", "dropped", "stored")
	}
	return nil
}

// changedReplyFacts records replies to the Redis commands of eventsRelease.
func (n *node) changedReplyFacts(all facts) error {
	c, err := dialRedis(n.redisAddr)
	if err != nil {
		return err
	}
	defer c.Close()
	fields := map[string]string{}
	for i := range 3000 {
		fields[fmt.Sprint(i)] = "x"
	}
	if err := hash.write(c, "wide", fields); err != nil {
		return err
	}
	page, err := c.Do("HSCAN", "wide", "0")
	if err != nil {
		return err
	}
	all["first page of HSCAN of 3000 fields"] = either(len(page.Items) == 2 && page.Items[0].Text == "0", "all", "some")

	// Two requests share the connection, and both finish before the logout. A third finds the session missing, and logs in under its id.
	key := expressKey("reused")
	save := []string{"SET", key, "ann", "EX", "3600"}
	err = errors.Join(
		c.expect("+OK", save...), c.expect("$ann", "GET", key), c.expect("$ann", "GET", key), c.expect("+OK", save...), c.expect("+OK", save...),
		n.expect(":1", "DEL", key), c.expect("nil$", "GET", key), c.expect("+OK", save...),
	)
	if err != nil {
		return err
	}
	reply, err := n.do("EXISTS", key)
	if err != nil {
		return err
	}
	all["login that reuses an id under new-ids"] = either(reply == ":0", "dropped", "stored")

	all["CONFIG SET notify-keyspace-events El"], err = n.do("CONFIG", "SET", "notify-keyspace-events", "El")
	return err
}

// changedCodeFacts records the exit codes of commands that cannot do all that is asked.
func (b *binary) changedCodeFacts(all facts, n *node) error {
	err := b.exitCodes(all, strings.NewReplacer("REDIS", n.redisAddr),
		"events -group nobody -delete", "export -app nobody nobody.export", "import -app copy -match nothing -from redis://REDIS/0",
	)
	if err != nil {
		return err
	}
	a, err := b.replacedBy("sh").run("-c", `printf 'wide\nwide\n' | "$0" get -`, b.path)
	all["exit code of sessnode get - with two lines"] = codeText(a.code)
	return err
}

// shownKeyFacts records whether commands print the whole key of a session.
func (b *binary) shownKeyFacts(all facts, n *node) error {
	consumer, err := b.start("events", "-kinds", "destroyed")
	if err != nil {
		return err
	}
	defer consumer.stop()
	key := "visit:" + expressKey("shown")
	if err := errors.Join(awaitOutput(consumer, "listening"), n.expect(":1", "HSET", key, "user", "bob")); err != nil {
		return consumer.explain(err)
	}
	listed, err := b.with("SESSNODE_WHOLE_IDS=true").must("sessions", "-user", "bob")
	if err != nil {
		return err
	}
	all["key in sessnode sessions with SESSNODE_WHOLE_IDS"] = either(slices.Contains(strings.Fields(listed), key), "whole", "short")
	if err := errors.Join(n.expect(":1", "DEL", key), awaitOutput(consumer, `"kind":"destroyed".*\n`)); err != nil {
		return consumer.explain(err)
	}
	all["key of an ended session in sessnode events"] = either(strings.Contains(consumer.output(), key), "whole", "short")
	return nil
}

// tokenFacts records what a logout with the admin token does to a user's session.
func (n *node) tokenFacts(all facts) error {
	if err := n.expect(":1", "HSET", "visit:ann", "user", "ann"); err != nil {
		return err
	}
	_, _ = n.request(http.MethodPost, "/logout", n.token, `{"user":"ann","all":true}`) // A release without the route refuses it.
	reply, err := n.do("EXISTS", "visit:ann")
	all["session after POST /logout with the admin token"] = either(reply == ":0", "ended", "alive")
	return err
}

func either(condition bool, yes, no string) string {
	if condition {
		return yes
	}
	return no
}
