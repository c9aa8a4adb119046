package redis

import (
	"strings"
	"testing"
)

func TestDefaultRules(t *testing.T) {
	for key, want := range map[string]string{
		"sess:8Wx0QZ3rVbYkq2LtNf7pHdJm5sGc9aTu":                        ruleNewIDs,
		"PHPREDIS_SESSION:u6ibe73hem7j0c1b9e4f6a2d8c":                  ruleSameID,
		"PHPREDIS_SESSION:u6ibe73hem7j0c1b9e4f6a2d8c_LOCK":             ruleLock,
		"ci_session:3f9a1c0b7e5d2468:lock":                             ruleLock,
		"spring:session:sessions:b7e1d2c3-4f56-4a8b-9c0d-e1f2a3b4c5d6": ruleNewIDs,
		":1:django.contrib.sessions.cachen3x0c1b9e4f6a2d8c":            ruleNewIDs,
		"shop:2:django.contrib.sessions.cached_dbn3x0c1b9e4f6a2d8c":    ruleNewIDs,
		"_session_id:2::3f9a1c0b7e5d2468ace013579bdf2468":              ruleNewIDs,
		"scs:session:8Wx0QZ3rVbYkq2LtNf7pHdJm5sGc9aTu":                 ruleNewIDs,
		"session:" + strings.Repeat("x-Q_7", 8) + "abc":                ruleNewIDs,
		"session_" + strings.Repeat("QZ3R", 13):                        rulePooled,
		"session_count":                                                "",
		"session:42":                                                   "",
		"assessment:1":                                                 "",
		"user:1234:cart:5678":                                          "",
		"otp:b7e1d2c3-4f56-4a8b-9c0d-e1f2a3b4c5d6":                     "",
		"laravel_cache:8Wx0QZ3rVbYkq2LtNf7pHdJm5sGc9aTuEwRy1oXi":       "",
		"": "",
	} {
		if got := (Rules{}).of(key); want == "" && got != nil || want != "" && !got.is(want) {
			t.Errorf("%q is under the rule %v, want %q", key, got, want)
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
		"sameid=a":                           "the kinds are new-ids, same-id, pooled, lock, off",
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
