package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// clusterFacts runs a node and the example shop, and records their JSON, metrics, exit codes and the members' file.
func (b *binary) clusterFacts(all facts) (err error) {
	nodes, err := newNodes(1)
	if err != nil {
		return err
	}
	defer killAll(nodes, &err)
	n := nodes[0]
	if err := n.serve(b, "-state-dir", "members"); err != nil {
		return err
	}
	if err := n.awaitCopies(b, 1); err != nil {
		return err
	}
	shop, err := b.start("shop", "-node", n.addr, "-key-file", "client.key", "-bind", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer shop.kill()
	id, err := buy(shop)
	if err != nil {
		return shop.explain(err)
	}
	if err := b.documentFacts(all, n.addr, "shop", id); err != nil {
		return err
	}
	if err := n.scrapeFacts(all); err != nil {
		return err
	}
	if err := b.codeFacts(all, n.addr, id); err != nil {
		return err
	}
	if err := b.fileFacts(all); err != nil {
		return err
	}
	all["exit code of serve after SIGTERM"] = codeText(n.stop())
	return nil
}

var shopURL = regexp.MustCompile(`http://[0-9.:]+/`)

// buy adds an item to a cart of the shop and returns the session's id.
func buy(shop *process) (string, error) {
	var url string
	err := shop.await(func() error {
		url = shopURL.FindString(shop.output())
		if url == "" {
			return errors.New("the shop prints no address")
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	resp, err := (&http.Client{Timeout: waitTimeout}).Post(url+"api/cart/apple", "", nil)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	for _, cookie := range resp.Cookies() {
		if cookie.Name == "sid" {
			return cookie.Value, nil
		}
	}
	return "", fmt.Errorf("the shop answers %s and sets no cookie", resp.Status)
}

// documentFacts records the fields, with their types, of what commands print with -json.
func (b *binary) documentFacts(all facts, addr, app, id string) error {
	get := []string{"get", "-app", app, id}
	if err := b.topFacts(all, addr, get); err != nil {
		return err
	}
	for _, command := range [][]string{{"status"}, {"members"}, {"slots"}, {"conflicts"}, get} {
		out, err := b.askForJSON(addr, command...)
		if err != nil {
			return err
		}
		if err := fieldFacts(all, command[0]+" -json", out); err != nil {
			return err
		}
	}
	out, err := b.must("ring", "-members", "3", "-join", "node-4", "-json")
	if err != nil {
		return err
	}
	return fieldFacts(all, "ring -json", out)
}

// topFacts records the fields of top. Its lists have only what was used in the last seconds, so the request is repeated until it is in both.
func (b *binary) topFacts(all facts, addr string, request []string) error {
	return await(func() error {
		if _, err := b.askForJSON(addr, request...); err != nil {
			return err
		}
		out, err := b.askForJSON(addr, "top")
		if err != nil {
			return err
		}
		var top struct{ Sessions, Slots []any }
		if err := json.Unmarshal([]byte(out), &top); err != nil {
			return err
		}
		if len(top.Sessions) == 0 || len(top.Slots) == 0 {
			return fmt.Errorf("top lists no session or no slot: %s", out)
		}
		return fieldFacts(all, "top -json", out)
	})
}

// askForJSON runs a command against a node, with -json.
func (b *binary) askForJSON(addr string, command ...string) (string, error) {
	args := []string{command[0], "-json", "-node", addr, "-key-file", "cluster.key"}
	return b.must(append(args, command[1:]...)...)
}

func fieldFacts(all facts, name, document string) error {
	var v any
	if err := json.Unmarshal([]byte(document), &v); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	walk(all, name+":", v)
	return nil
}

// fieldName matches names of fields. Other keys of objects are data, such as the names of events.
var fieldName = regexp.MustCompile(`^[a-z0-9_]+$`)

// mayBeMissing has the fields that are omitted when empty, and that a busy machine can make appear. documents.go compares them in the source.
var mayBeMissing = map[string]bool{
	"reason": true, "waiting": true, "computed": true, "clock_state": true, "clock_off": true, "late": true, "problem": true, "unread": true,
	"wait_seconds": true, "unsent": true, "grave": true, "peer": true,
}

func walk(all facts, path string, v any) {
	switch v := v.(type) {
	case map[string]any:
		for name, field := range v {
			if fieldName.MatchString(name) && !mayBeMissing[name] {
				walk(all, path+" "+name, field)
			}
		}
	case []any:
		all[path] = "list"
		for _, element := range v {
			walk(all, path+" of", element)
		}
	case string:
		all[path] = "string"
	case float64:
		all[path] = "number"
	case bool:
		all[path] = "boolean"
	}
}

// seriesLine matches a line of a scrape that has labels.
var seriesLine = regexp.MustCompile(`^(\w+)\{(.*)\} `)

var labelPair = regexp.MustCompile(`(\w+)="([^"]*)"`)

// scrapeFacts records the metrics of a running node or proxy.
func (n *node) scrapeFacts(all facts) error {
	scrape, err := n.get("/metrics", n.token)
	if err == nil {
		metricFacts(all, scrape)
	}
	return err
}

// metricFacts records the metrics of a scrape with their types, and the label values that queries may select.
func metricFacts(all facts, scrape string) {
	for line := range strings.SplitSeq(scrape, "\n") {
		if rest, ok := strings.CutPrefix(line, "# TYPE "); ok {
			name, kind, _ := strings.Cut(rest, " ")
			all["metric "+name] = kind
		}
		m := seriesLine.FindStringSubmatch(line)
		if m == nil || !strings.HasPrefix(m[1], "sessnode_") {
			continue
		}
		for _, label := range labelPair.FindAllStringSubmatch(m[2], -1) {
			isIdentity := label[1] == "boot" || label[1] == "cluster"
			// These series exist only once a request has been retried, which depends on how busy the machine is.
			isRetry := m[1] == "sessnode_requests_total" && (label[2] == "unavailable" || label[2] == "overloaded")
			if fieldName.MatchString(label[2]) && !isIdentity && !isRetry {
				all[fmt.Sprintf("metric %s with %s=%q", m[1], label[1], label[2])] = "there"
			}
		}
	}
}

// fileFacts records the file in which a node saves the members.
func (b *binary) fileFacts(all facts) error {
	text, err := os.ReadFile(filepath.Join(b.dir, "members", "node-1.members"))
	if err != nil {
		return err
	}
	return fieldFacts(all, "members' file", string(text))
}
