package redis

import (
	"bytes"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/redis/internal/rules"
)

// warnedStore is a store with a status, as a node has one.
type warnedStore struct {
	Store
	mu   sync.Mutex
	list func() []string
}

func (w *warnedStore) ShowWarnings(list func() []string) (stop func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.list = list
	return func() {}
}

func (w *warnedStore) warnings() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Join(w.list(), "\n")
}

// withShippedRules removes the defaults that other tests add. Its test must not be parallel.
func withShippedRules(t *testing.T) {
	before := rules.Defaults
	rules.Defaults = shippedRules
	t.Cleanup(func() { rules.Defaults = before })
}

// warningsAfter plays a transcript on a new server, and returns the warnings of its status. The log must have the same ones.
func warningsAfter(t *testing.T, rulesText, transcript string) (warnings string) {
	t.Helper()
	rules, err := ParseRules(rulesText)
	if err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	t.Run("serve", func(t *testing.T) { // The log is complete when the server has stopped.
		store := &warnedStore{Store: clienttest.NewStore()}
		dial(t, serveTest(t, Config{Store: store, Rules: rules, Log: slog.New(slog.NewTextHandler(&log, nil))})).transcript(transcript)
		warnings = store.warnings()
	})
	if warnings != "" && strings.Count(log.String(), warnings) != 1 {
		t.Errorf("the status says %q, and the log does not say that once:\n%s", warnings, &log)
	}
	return warnings
}

// proposedRules returns the rules that a warning names.
func proposedRules(t *testing.T, warning string) string {
	t.Helper()
	match := regexp.MustCompile(`-redis-rules '([^']+)'`).FindStringSubmatch(warning)
	if match == nil {
		t.Fatalf("no rules are proposed in %q", warning)
	}
	if len(warning) > 400 {
		t.Errorf("a node would cut this warning of a proxy: %s", warning)
	}
	return match[1]
}

const longID = "jF4D8yHBSpcfOU7S-2RGMzGCbotCszL-"

func TestKeysThatLostTheirRuleAreReported(t *testing.T) {
	withShippedRules(t)
	for _, key := range []string{
		"sess:shop:" + longID, "sess:9f2c51d07a3be884", "sess:42:" + longID, "sess:" + longID + ":flash", "PHPREDIS_SESSION:9f2c51d07a3be884",
		"spring:session:sessions:shop:" + longID, ":1:django.contrib.sessions.cache" + longID, "_session_id:" + longID, "scs:session:" + longID,
	} {
		t.Run(key, func(t *testing.T) {
			logout := strings.ReplaceAll("SET K ann EX 600 → OK\nGET K → ann\nDEL K → 1\n", " K ", " "+key+" ")
			warning := warningsAfter(t, "", logout)
			if strings.Contains(warning, key[len(key)-16:]) || strings.Contains(warning, longID) {
				t.Errorf("the warning shows the session's id: %s", warning)
			}
			proposed := proposedRules(t, warning)
			rules, err := ParseRules(proposed)
			if err != nil || !rules.set.Of(key).Protects() {
				t.Errorf("%s does not protect the key: %v", proposed, err)
			}
			for _, other := range []string{
				"sess:" + longID + "-lock", "sess:" + longID + ":lock", "PHPREDIS_SESSION:" + longID + "_LOCK",
				"spring:session:sessions:expires:" + longID, "spring:session:sessions:index:a:ann", "spring:session:sessions:" + longID + ":idx",
			} {
				if rules.set.Of(other).Protects() {
					t.Errorf("%s takes %s for a session", proposed, other)
				}
			}
			for _, remedy := range []string{proposed, "off=" + key, "none"} {
				if got := warningsAfter(t, remedy, logout); got != "" {
					t.Errorf("with %s the status says %q", remedy, got)
				}
			}
		})
	}
}

func TestUnchangedKeysAreNotReported(t *testing.T) {
	withShippedRules(t)
	got := warningsAfter(t, "", `
SET sess:`+longID+` ann EX 600 → OK
DEL sess:`+longID+` → 1
GET sess:shop:1 → nil
SET cart:1 x → OK
SET sess:shop:1:lock x NX EX 9 → OK
SET mutex x NX EX 9 → OK
SET mutex x NX EX 9 → nil
SADD spring:session:sessions:index:a:ann 1 → 1
SET spring:session:sessions:expires:1 x → OK`)
	if got != "" {
		t.Errorf("the status says %q", got)
	}
}

func TestTransactionsOnKeysThatLostTheirRuleAreReported(t *testing.T) {
	withShippedRules(t)
	proposedRules(t, warningsAfter(t, "", "MSET sess:shop:1 ann cart:1 x → OK"))
}

func TestLocksThatLostTheirRuleAreReported(t *testing.T) {
	withShippedRules(t)
	for _, key := range []string{"shop:" + longID + "_LOCK", "shop:" + longID + ":lock"} {
		contend := "SET " + key + " a NX PX 60000 → OK\nSET " + key + " b NX PX 60000 → nil"
		proposed := proposedRules(t, warningsAfter(t, "", contend))
		if parsed, err := ParseRules(proposed); err != nil || !parsed.set.Of(key).Is(rules.Lock) {
			t.Errorf("%s does not make %s a lock: %v", proposed, key, err)
		}
		if got := warningsAfter(t, "off=shop:*", contend); got != "" {
			t.Errorf("with a rule the status says %q", got)
		}
	}
}

// Two requests share a connection and read the session. After the logout, the program logs in under the same id.
func TestDroppedReuseIsReported(t *testing.T) {
	withShippedRules(t)
	reuse := func(result string) string {
		return strings.ReplaceAll(`
SET K ann EX 600 → OK
GET K → ann
GET K → ann
SET K ann EX 600 → OK
SET K ann EX 600 → OK
DEL K → 1
GET K → nil
SET K bob EX 600 → OK
GET K → `, " K ", " sess:"+longID+" ") + result
	}
	proposed := proposedRules(t, warningsAfter(t, "", reuse("nil")))
	for rules, result := range map[string]string{proposed: "bob", strings.Replace(proposed, rules.Pooled, rules.NewIDs, 1): "nil"} {
		if got := warningsAfter(t, rules, reuse(result)); got != "" {
			t.Errorf("with %s the status says %q", rules, got)
		}
	}
}

func TestListNotificationsAreAcceptedWithAWarning(t *testing.T) {
	if got := warningsAfter(t, "", "CONFIG SET notify-keyspace-events Egxl → OK"); !strings.Contains(got, "no notifications for list commands") {
		t.Errorf("the status says %q", got)
	}
}
