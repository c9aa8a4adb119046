package redis_test

import (
	"fmt"
	"html"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/child"
)

// Each site runs on two servers. A rule also names the users of Express and PHP, but none can read Django's sessions.
func TestDevices(t *testing.T) {
	if *sessnode == "" {
		t.Skip("make redis-test installs what this test needs, and runs it")
	}
	addr := startNodes(t, *sessnode).addr()
	for worker, l := range map[string]library{
		"node devices_worker.js":                {dir: "express", command: "node devices.js"},
		"php devices_worker.php":                {dir: "php", command: "php -c . -S 127.0.0.1:$PORT devices.php"},
		"/usr/bin/python3 -u devices_worker.py": {dir: "django", command: "/usr/bin/gunicorn --bind 127.0.0.1:$PORT devices"},
	} {
		t.Run(l.dir, func(t *testing.T) {
			v, user := newVisitors(l, startSite(t, l, addr)), "ann-"+l.dir
			awaitLine := startWorker(t, l.dir, worker, addr)
			awaitLine("waiting for events")
			logIn := func(label string, others ...string) (device, string) {
				d := device{newBrowser(v, user), label}
				return d, d.wantPage(t, "login", url.Values{"user": {user}}, append(others, label)...)
			}
			wantEnded := func(d device, reason string) {
				d.wantPage(t, "devices", nil)
				awaitLine(fmt.Sprintf(`["destroyed",%q,%q,%q]`, user, d.label, reason))
			}
			refused := device{browser: newBrowser(v, strings.Repeat("x", 300))}
			_, _ = refused.ask("login") // The name is too long, and the next page shows the outcome.
			if a, err := refused.ask(""); err != nil || a.user != nobody {
				t.Errorf("after a failed login the visitor is %.10q, %v", a.user, err)
			}

			phone, _ := logIn("phone")
			desk, _ := logIn("desk", "phone")
			phone.wantPage(t, "devices", nil, "desk", "phone") // Now the desk is the least recently used.
			tablet, _ := logIn("<b>tablet", "phone")
			wantEnded(desk, "session limit")

			tablet.wantPage(t, "devices", url.Values{}, tablet.label)
			wantEnded(phone, "revoked")

			watch, page := logIn("watch", tablet.label)
			handle := regexp.MustCompile(`value="(\w+)"`).FindStringSubmatch(page)[1]
			watch.wantPage(t, "devices", url.Values{"end": {handle}}, "watch")
			wantEnded(tablet, "revoked")

			watch.wantPage(t, "logout", url.Values{})
			wantEnded(watch, "logout")
		})
	}
}

// device is a browser whose label is its User-Agent.
type device struct {
	*browser
	label string
}

// wantPage gets a page, or posts a form unless that is nil, and checks which devices the page lists.
func (d device) wantPage(t *testing.T, page string, form url.Values, want ...string) string {
	t.Helper()
	method := http.MethodPost
	if form == nil {
		method = http.MethodGet
	}
	req, err := http.NewRequest(method, d.servers[int(d.turn.Add(1))%len(d.servers)]+"/"+page, strings.NewReader(form.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	req.Header = http.Header{"User-Agent": {d.label}, "Content-Type": {"application/x-www-form-urlencoded"}}
	status, text, err := d.fetch(req)
	var got []string
	for _, row := range regexp.MustCompile(`<li>([^<,]*),`).FindAllStringSubmatch(text, -1) {
		got = append(got, html.UnescapeString(row[1]))
	}
	slices.Sort(got)
	slices.Sort(want)
	if err != nil || status != http.StatusOK || !slices.Equal(got, want) {
		t.Fatalf("%s, /%s: status %d, %v, devices %q, want %q\n%s", d.label, page, status, err, got, want, text)
	}
	return text
}

// startWorker runs a command, and returns a function that waits until the command has printed a line.
func startWorker(t *testing.T, dir, command, redis string) (awaitLine func(string)) {
	env, err := exec.LookPath("env")
	if err != nil {
		t.Fatal(err)
	}
	worker := child.Group{{Name: "worker", Dir: t.TempDir(), Binary: env,
		Args: []string{"-C", dir, "REDIS=" + redis, "REDIS_URL=redis://" + redis, "sh", "-c", "exec " + command}}}
	t.Cleanup(func() { worker.Retire() })
	if err := worker.Start(); err != nil {
		t.Fatal(err)
	}
	return func(line string) {
		err := worker.Await(t.Context(), startLimit, func() error {
			if printed, err := os.ReadFile(filepath.Join(worker[0].Dir, "worker.log")); err != nil || !strings.Contains(string(printed), line+"\n") {
				return fmt.Errorf("the worker has not printed %s: %v", line, err)
			}
			return nil
		})
		if err != nil {
			t.Fatalf("%v\n%s", err, worker.LogTails())
		}
	}
}
