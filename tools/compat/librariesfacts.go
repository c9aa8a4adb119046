package main

import (
	"errors"
	"net/http"
)

// librariesFacts records what came with sitesRelease: the rules of a named session library, label: rules and the read-only admin token.
func (b *binary) librariesFacts(all facts) (err error) {
	nodes, err := newNodes(1)
	if err != nil {
		return err
	}
	defer killAll(nodes, &err)
	n := nodes[0]
	n.token = readToken
	err = n.serve(b, "-slots", "64", "-state-dir", "none", "-redis", n.redisAddr, "-redis-sessions", "express=shop:",
		"-redis-rules", "label:device=shop:*", "-admin-token-file", "token", "-admin-read-token-file", "read-token")
	if err != nil {
		return err
	}
	if err := n.awaitCopies(b, 1); err != nil {
		return err
	}
	const key = "shop:jF4D8yHBSpcfOU7S-2RGMzGCbotCszL-"
	save := []string{"SET", key, `{"passport":{"user":"ann"},"device":"laptop"}`, "EX", "3600"}
	if err := n.expect("+OK", save...); err != nil {
		return err
	}
	devices, err := n.devices("ann")
	if err != nil {
		return err
	}
	all["labels of a user of a named library"] = asJSON(sorted(devices))

	_, refusal := n.request(http.MethodPost, "/logout", n.token, `{"user":"ann","all":true}`)
	all["POST /logout with the read-only token"] = either(refusal == nil, "accepted", "refused")

	// Under the built-in rules, the read would let the write through.
	if err := errors.Join(n.expect(":1", "DEL", key), n.expect("nil$", "GET", key), n.expect("+OK", save...)); err != nil {
		return err
	}
	reply, err := n.do("EXISTS", key)
	all["write after a logout and a read, with a named library"] = either(reply == ":0", "dropped", "stored")
	return err
}
