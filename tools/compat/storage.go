package main

import (
	"os"
	"path/filepath"
	"strings"
)

// storageFacts runs a node with -redis, -disc and -archive, and records its Redis replies, and the metrics, JSON and exit codes
// that only such a node has.
func (b *binary) storageFacts(all facts, scripts map[string]string) (err error) {
	nodes, err := newNodes(1)
	if err != nil {
		return err
	}
	defer killAll(nodes, &err)
	n := nodes[0]
	n.token = "fedcba9876543210fedcba9876543210"
	state, archive := filepath.Join(b.dir, "systemd-state"), filepath.Join(b.dir, "archive")
	if err := os.Mkdir(archive, 0o700); err != nil {
		return err
	}
	err = n.serve(b.with("SESSNODE_ADMIN_TOKEN="+n.token, "STATE_DIRECTORY="+state), "-redis", n.redisAddr, "-disc", "node.disk", "-archive", "dir:"+archive)
	if err != nil {
		return err
	}
	if err := n.awaitCopies(b, 1); err != nil {
		return err
	}
	password, err := os.ReadFile(filepath.Join(b.dir, "client.key"))
	if err != nil {
		return err
	}
	for _, protocol := range []int{2, 3} {
		if err := converse(all, storageConversation, n.redisAddr, protocol, strings.TrimSpace(string(password)), scripts); err != nil {
			return err
		}
	}
	own := facts{}
	if err := n.scrapeFacts(own); err != nil {
		return err
	}
	if err := b.documentFacts(own, n.addr, "default", "basket"); err != nil {
		return err
	}
	all.add("with -redis, -disc and -archive, ", own)
	if _, err := n.get("/metrics", ""); err != nil {
		all["SESSNODE_ADMIN_TOKEN protects /metrics"] = "yes"
	}
	if err := b.aspNetFacts(all, n.redisAddr, strings.TrimSpace(string(password))); err != nil {
		return err
	}
	if err := b.storageCodeFacts(all, n); err != nil {
		return err
	}
	all["exit code of serve with -redis, -disc and -archive after SIGTERM"] = codeText(n.stop())
	if _, err := os.Stat(filepath.Join(state, n.name+".members")); err == nil {
		all["members' file in STATE_DIRECTORY"] = "there"
	}
	return nil
}

// storageCodeFacts records the exit codes of the commands that came with storageRelease. n is the node of storageFacts.
func (b *binary) storageCodeFacts(all facts, n *node) error {
	const asks, serve = " -node ADDR -key-file cluster.key ", "serve -state-dir none -admin none -name node-2 -bind 127.0.0.1:0 "
	replacer := strings.NewReplacer("ADDR", n.addr, "REDIS", n.redisAddr)
	err := b.exitCodes(all, replacer,
		"export"+asks+"all.export", "export"+asks+"-app default default.export", "export"+asks,
		"import"+asks+"all.export", "import"+asks+"missing.export", "import"+asks+"token", "import"+asks+"-from-key-file old.key all.export",
		"import"+asks+"-app copy -match basket -from redis://REDIS/0", "get"+asks+"-app copy basket",
		serve+"-disc node.disk", serve+"-archive nonsense", serve+"-redis REDIS",
	)
	if err != nil {
		return err
	}
	a, err := b.with("SESSNODE_FROM=redis://" + n.redisAddr + "/0").run(strings.Fields(replacer.Replace("import" + asks + "-app second-copy"))...)
	all["exit code of sessnode import with SESSNODE_FROM"] = codeText(a.code)
	return err
}
