package redis

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// shippedRules are the defaults of the product, without those that init adds.
var shippedRules = slices.Clone(defaultRules)

// The transcripts in this package's tests abbreviate the ids of sessions, as in "sess:1".
func init() {
	defaultRules = append(defaultRules, mustParseRules("new-ids=sess:*, same-id=PHPREDIS_SESSION:*, new-ids=spring:session:sessions:?")...)
}

func TestDefaultRules(t *testing.T) {
	const hex, uuid = "3f9a1c0b7e5d2468ace013579bdf2468", "b7e1d2c3-4f56-4a8b-9c0d-e1f2a3b4c5d6"
	const token = "8Wx0QZ3rVbYkq2Lt-f7pHdJm5sGc9a_u"
	rules := Rules{own: slices.Concat(shippedRules, mustParseRules("off=*"))}
	for kind, keys := range map[string][]string{
		ruleNewIDs: {
			"sess:" + token, "sess:" + token[:20], "sess:" + uuid, "sess:" + hex + hex, "spring:session:sessions:" + uuid,
			":1:django.contrib.sessions.cache" + hex, "shop:2:django.contrib.sessions.cached_db" + hex,
			"_session_id:2::" + hex + hex, "_session_id:" + hex, "scs:session:" + token + token[:11], "session:" + token + token[:11],
		},
		ruleSameID: {"PHPREDIS_SESSION:" + hex, "PHPREDIS_SESSION:shop:" + hex, "PHPREDIS_SESSION:u6ibe73hem,j0c1b-E4f6a"},
		rulePooled: {"session_" + strings.Repeat("QZ3R", 13)},
		ruleLock:   {"PHPREDIS_SESSION:" + hex + "_LOCK", "ci_session:" + hex + ":lock", "ci_session:ci_session:::1:" + hex + ":lock"},
		ruleOff: {
			"invoice:7:lock", "CRON_LOCK", "sess:count", "sess:42", "sess:" + token[:19], "sess:user:" + uuid, "sess:lock:" + token,
			"PHPREDIS_SESSION:count", "spring:session:sessions:expirations", "spring:session:sessions:expires:" + uuid,
			"spring:session:sessions:index:PRINCIPAL_NAME_INDEX_NAME:ann", ":1:django.contrib.sessions.cache_hits", "_session_id:count",
			"scs:session:count", "session_count", "session:42", "assessment:1", "otp:" + uuid, "laravel_cache:" + token, "",
		},
	} {
		for _, key := range keys {
			if got := rules.of(key); !got.is(kind) {
				t.Errorf("%q is under the rule %v, want %s", key, got, kind)
			}
			for _, suffix := range []string{":lock", ".lock", "_LOCK", ":idx", ":cart"} {
				if got := rules.of(key + suffix); got.protects() {
					t.Errorf("%q is under the rule %v, but is not a session", key+suffix, got)
				}
			}
		}
	}
}

func TestManualListsDefaultRules(t *testing.T) {
	manual, err := os.ReadFile("../docs/guide/redis-rules.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range shippedRules {
		if !strings.Contains(string(manual), "| `"+r.String()+"` |") {
			t.Errorf("docs/guide/redis-rules.md does not list %v", r)
		}
	}
}

// The rule that the guide gives for another namespace of Spring Session matches its sessions, and none of its other keys.
func TestRuleForASpringNamespace(t *testing.T) {
	const id = "b7e1d2c3-4f56-4a8b-9c0d-e1f2a3b4c5d6"
	rules := Rules{own: mustParseRules("new-ids=shop:sessions:[-0-9a-f]{36}")}
	for suffix, want := range map[string]bool{
		id: true, id + ":idx": false, "expires:" + id: false, "expirations": false, "index:PRINCIPAL_NAME_INDEX_NAME:anna": false,
	} {
		if got := rules.of("shop:sessions:" + suffix).protects(); got != want {
			t.Errorf("%s: protected is %v, want %v", suffix, got, want)
		}
	}
}

func TestRulesAsPeopleTypeThem(t *testing.T) {
	defaults := Rules{}.String()
	for text, want := range map[string]string{
		"":                                 defaults,
		"same-id=a:*,lock=b?{3}":           "same-id=a:*,lock=b?{3}," + defaults,
		" Same_ID = a:* ;\r\n lock=b?{3},": "same-id=a:*,lock=b?{3}," + defaults,
		"off=sess:*":                       "off=sess:*," + strings.Replace(defaults, "new-ids=sess:*,", "", 1),
		"None, new-ids=a=b*":               "new-ids=a=b*,off=*",
		defaults:                           defaults,
		"none, USER: a.B_c = sess:*":       "user:a.B_c=sess:*,off=*",
		"none,Limit:2=a,limit:1:REFUSE=b":  "limit:2=a,limit:1:refuse=b,off=*",
		"off=*,user:attr:id=a=b*":          "user:attr:id=a=b*,off=*",
	} {
		if rules, err := ParseRules(text); err != nil || rules.String() != want {
			t.Errorf("%q: got %v, %v, want %s", text, rules, err, want)
		}
	}
	for text, want := range map[string]string{
		"sess:*":                             "write KIND=PATTERN",
		"sameid=a":                           "the kinds are final, new-ids, same-id, pooled, lock, off",
		"off=*,lock=a":                       "put that last",
		"user=sess:*":                        "write user:PATH=PATTERN",
		"limit=a":                            "write limit:N=PATTERN",
		"limit:0=a":                          "from 1 to 100000",
		"limit:2:evict=a":                    "write limit:N=PATTERN",
		"limit:2=*,limit:3=a":                "only the first match counts",
		"user:id":                            "write user:PATH=PATTERN",
		"user:$.id=a":                        "write only names joined by dots",
		"user:id=a b":                        "separate rules by commas",
		"user:id=a,user:name=a":              "only the first match counts",
		"lock=":                              "write KIND=PATTERN",
		"lock=a off=b":                       "separate rules by commas",
		"lock='a*'":                          `has "'" in it`,
		"lock=?{2000}":                       "the limit is 1024 bytes",
		strings.Repeat("off=a,", rulesMax+1): "more than 64 rules",
	} {
		if _, err := ParseRules(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20q: got %v, want an error with %q", text, err, want)
		}
	}
}
