package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// eventsFacts records what came with eventsRelease: the Redis commands on a node and through the proxy, the metrics of the proxy, of
// guard and of consumer groups, and the JSON, exit codes and environment of the new commands.
func (b *binary) eventsFacts(all facts) (err error) {
	nodes, err := newNodes(2)
	if err != nil {
		return err
	}
	defer killAll(nodes, &err)
	n, proxy := nodes[0], nodes[1] // a proxy too has a Redis listener and an admin listener
	if err := os.Mkdir(filepath.Join(b.dir, "guard-archive"), 0o700); err != nil {
		return err
	}
	place := "dir:" + filepath.Join(b.dir, "guard-archive")
	err = n.serve(b, "-slots", "64", "-split", "guard", "-min-members", "1", "-state-dir", "guard-state", "-disk", "guard.disk", "-archive", place,
		"-redis", n.redisAddr, "-redis-rules", "user:user=visit:*")
	if err != nil {
		return err
	}
	if err := n.awaitCopies(b, 1); err != nil {
		return err
	}
	if err := b.proxyFacts(all, n, proxy); err != nil {
		return fmt.Errorf("proxy: %w", err)
	}
	replies := facts{} // Some commands are also in the other conversation, where they get other replies.
	for _, protocol := range []int{2, 3} {
		if err := converse(replies, eventsConversation, n.redisAddr, protocol, "", nil); err != nil {
			return err
		}
	}
	all.add("in conversation-events.txt, ", replies)
	return b.operatorFacts(all, n, place)
}

// proxyFacts runs a proxy for an application of its own, with all its settings in the environment.
func (b *binary) proxyFacts(all facts, n, proxy *node) (err error) {
	proxy.process, err = b.with("SESSNODE_NODE="+n.addr, "SESSNODE_KEY_FILE=client.key", "SESSNODE_APP=proxied", "SESSNODE_TIMEOUT=30s",
		"SESSNODE_REDIS="+proxy.redisAddr, "SESSNODE_ADMIN="+proxy.addr).start("proxy")
	if err != nil {
		return err
	}
	if err := proxy.awaitReady(); err != nil {
		return err
	}
	own := facts{}
	if err := errors.Join(converse(own, eventsConversation, proxy.redisAddr, 2, "", nil), proxy.expect("+OK", "SET", "greeting", "hello")); err != nil {
		return err
	}
	if err := proxy.scrapeFacts(own); err != nil {
		return err
	}
	err = b.exitCodes(own, strings.NewReplacer("ADDR", n.addr, "ADMIN", proxy.addr, "REDIS", proxy.redisAddr),
		"probe -admin ADMIN ready", "probe -admin ADMIN live", "get -node ADDR -key-file cluster.key -app proxied greeting",
		"proxy -nonsense", "proxy -node ADDR -key-file missing.key -admin none -redis 127.0.0.1:0",
		"proxy -node ADDR -key-file client.key -admin none -redis REDIS",
		"proxy -node ADDR -key-file old.key -admin none -redis 127.0.0.1:0",
	)
	own["exit code after SIGTERM"] = codeText(proxy.stop())
	all.add("with a proxy, ", own)
	return err
}

// operatorFacts records the commands that find and end sessions, consume events, and work on disks and archives. They get their
// settings from the environment. It stops the node, whose archive is at place.
func (b *binary) operatorFacts(all facts, n *node, place string) error {
	b = b.with("SESSNODE_BIND="+n.addr, "SESSNODE_KEY_FILE=cluster.key", "SESSNODE_APP=default", "SESSNODE_ARCHIVE="+place)
	if err := b.register(n, "audit"); err != nil {
		return err
	}
	for _, user := range []string{"ann", "bob", "eve"} {
		if err := errors.Join(n.expect(":1", "HSET", "visit:"+user, "user", user), n.expect(":1", "EXPIRE", "visit:"+user, "3600")); err != nil {
			return err
		}
	}
	own := facts{}
	for _, line := range []string{
		"sessions -json", "sessions -json -by user", "sessions -json -by age", "sessions -json -user ann -ids", "get -json visit:ann",
		"logout -json ann", "archive list -json",
	} {
		out, err := b.must(strings.Fields(line)...)
		if err != nil {
			return err
		}
		if err := fieldFacts(own, line, out); err != nil {
			return err
		}
	}
	if err := b.awaitStatus(n, `\naudit +default +1 `); err != nil {
		return err
	}
	if err := errors.Join(n.scrapeFacts(own), b.eventLineFacts(own, n)); err != nil {
		return err
	}
	err := b.exitCodes(own, strings.NewReplacer("ADDR", n.addr),
		"probe -admin ADDR ready", "probe -admin ADDR nonsense", "sessions -by nonsense", "logout bob", "logout nobody", "logout",
		"destroy visit:eve", "destroy visit:nobody", "destroy -in-advance visit:later", "events -group audit -delete", "events -delete",
		"events -kinds nonsense", "archive", "archive list", "config example", "help man-page",
	)
	if err != nil {
		return err
	}
	own["exit code of serve after SIGTERM"] = codeText(n.stop())
	err = b.exitCodes(own, strings.NewReplacer("ADDR", n.addr),
		"probe -admin ADDR live", "disk check guard.disk", "disc check guard.disk", "disk repair guard.disk", "disk check",
	)
	all.add("under guard, ", own)
	return err
}

// eventLineFacts records the fields of the event that waits in the group audit.
func (b *binary) eventLineFacts(all facts, n *node) error {
	consumer, err := b.consume(n, "audit")
	if err != nil {
		return err
	}
	defer consumer.stop()
	const line = `(?m)^\{.*\}$`
	if err := awaitOutput(consumer, line); err != nil {
		return consumer.explain(err)
	}
	if err := fieldFacts(all, "events", regexp.MustCompile(line).FindString(consumer.output())); err != nil {
		return err
	}
	all["exit code of events after SIGTERM"] = codeText(consumer.stop())
	return nil
}
