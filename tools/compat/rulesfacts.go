package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// rulesFacts records what came with rulesRelease: the JSON and exit codes of sessnode open, the metrics of a node with the new rules, and
// the replies to commands on the users of sites.
func (b *binary) rulesFacts(all facts) (err error) {
	nodes, err := newNodes(1)
	if err != nil {
		return err
	}
	defer killAll(nodes, &err)
	n := nodes[0]
	n.name = "standby"
	archive := filepath.Join(b.dir, "standby.archive")
	if err := os.Mkdir(archive, 0o700); err != nil {
		return err
	}
	if err := n.startWaiting(b, archive, rulesFlags...); err != nil {
		return err
	}
	own := facts{}
	if err := b.openFacts(own, n); err != nil {
		return err
	}
	for _, protocol := range []int{2, 3} {
		if err := converse(own, sitesConversation, n.redisAddr, protocol, "", nil); err != nil {
			return err
		}
	}
	err = n.scrapeFacts(own)
	all.add("with a standby and sites, ", own)
	return err
}

// openFacts opens the site of a node that waits with an empty archive.
func (b *binary) openFacts(all facts, n *node) error {
	b = b.with("SESSNODE_NODE="+n.addr, "SESSNODE_KEY_FILE=cluster.key", "SESSNODE_TIMEOUT=30s")
	before := facts{}
	if err := b.exitCodes(before, strings.NewReplacer(), "open"); err != nil {
		return err
	}
	all.add("before the first opening, ", before)
	opened, err := b.must("open", "-empty", "-json")
	if err != nil {
		return err
	}
	return errors.Join(fieldFacts(all, "open -json", opened), n.awaitCopies(b, 1), b.exitCodes(all, strings.NewReplacer(), "open", "open -empty"))
}
