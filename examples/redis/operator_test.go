package redis_test

import (
	"os/exec"
	"strings"
	"testing"
)

// testOperator ends a visitor's session with nothing but the cookie that the browser has.
func (n *nodes) testOperator(t *testing.T, v *visitors) {
	t.Helper()
	b := newBrowser(v, "stolen")
	if _, err := b.expect("login", 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	cookies := b.cookies()
	run := func(command, session string) (string, error) {
		out, err := exec.Command(*sessnode, command, "-node", strings.Join(n.cluster.Nodes.Addrs(), ","), "--", session).CombinedOutput()
		return string(out), err
	}
	if out, err := run("get", cookies[0].Value); err != nil {
		t.Errorf("get with the cookie's value: %v: %s", err, out)
	}
	if out, err := run("destroy", cookies[0].String()); err != nil {
		t.Errorf("destroy with the cookie: %v: %s", err, out)
	}
	if out, err := run("destroy", cookies[0].String()); err == nil {
		t.Errorf("destroy succeeds again: %s", out)
	}
	if err := b.isOut(cookies); err != nil {
		t.Error(err)
	}
}
