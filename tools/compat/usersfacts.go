package main

import (
	"net/http"
	"strings"
)

// usersFacts records what came with usersRelease: Redis lists, the SESSION commands and limit: rules, the lookup and logout of the admin
// listener, and the JSON and exit codes of the new commands.
func (b *binary) usersFacts(all facts) (err error) {
	nodes, err := newNodes(1)
	if err != nil {
		return err
	}
	defer killAll(nodes, &err)
	n := nodes[0]
	n.token = "fedcba9876543210fedcba9876543210"
	err = n.serve(b.with("SESSNODE_ADMIN_TOKEN="+n.token), "-slots", "64", "-state-dir", "none", "-redis", n.redisAddr,
		"-redis-rules", "new-ids=visit:*,new-ids=single:*,user:user=single:*,limit:1:refuse=single:*")
	if err != nil {
		return err
	}
	if err := n.awaitCopies(b, 1); err != nil {
		return err
	}
	own := facts{}
	for _, protocol := range []int{2, 3} {
		if err := converse(own, usersConversation, n.redisAddr, protocol, "", nil); err != nil {
			return err
		}
	}
	if err := n.userRouteFacts(own); err != nil {
		return err
	}
	b = b.with("SESSNODE_NODE="+n.addr, "SESSNODE_KEY_FILE=cluster.key")
	imported, err := b.must("import", "-json", "-app", "copy", "-match", "kept", "-from", "redis://"+n.redisAddr+"/0")
	if err != nil {
		return err
	}
	if err := fieldFacts(own, "import -json", imported); err != nil {
		return err
	}
	err = b.exitCodes(own, strings.NewReplacer(), "check", "logout -app default -block 1m nobody", "logout -block 25h nobody")
	all.add("with users, ", own)
	return err
}

// userRouteFacts records the JSON with which the admin listener lists and ends the devices of a user.
func (n *node) userRouteFacts(all facts) error {
	if err := n.expect("+OK", "SET", "visit:console", "x", "EX", "3600"); err != nil {
		return err
	}
	if _, err := n.do("SESSION.LOGIN", "visit:console", "eve", "LABEL", "laptop"); err != nil {
		return err
	}
	for _, path := range []string{"/lookup", "/logout"} {
		document, err := n.request(http.MethodPost, path, n.token, `{"user":"eve","all":true}`)
		if err != nil {
			return err
		}
		if err := fieldFacts(all, "POST "+path, document); err != nil {
			return err
		}
	}
	return nil
}
