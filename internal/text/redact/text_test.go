package redact

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestTokensKeepsNames(t *testing.T) {
	for _, name := range []string{
		"lastAccessedTime", "sessionAttr:SPRING_SECURITY_CONTEXT", "org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME",
		"georadiusbymember_ro", "cart_item_1234567", "oauth2_authorization_request", "/account/orders/2026", "b\xff\x00",
	} {
		if got := Tokens(name); got != name {
			t.Errorf("Tokens(%q) = %q", name, got)
		}
	}
}

func TestTokensShortensRandomIDs(t *testing.T) {
	random, b := rand.NewChaCha8([32]byte{}), make([]byte, 16)
	for range 500 {
		_, _ = random.Read(b) // it never fails
		uuid := fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
		for _, id := range []string{hex.EncodeToString(b), base64.RawURLEncoding.EncodeToString(b), base64.RawStdEncoding.EncodeToString(b), uuid} {
			for _, form := range []string{"%s", "\xac\xedexpires:%s", "session_%s_LOCK", "/reset/%s/confirm"} {
				if got := Tokens(fmt.Sprintf(form, id)); strings.Contains(got, id[6:18]) {
					t.Fatalf("%q shows the middle of %s", got, id)
				}
			}
		}
	}
}

func TestSecrets(t *testing.T) {
	for text, want := range map[string]string{
		"dial redis://:p@ss/w0rd@h:1/0: refused":         "dial redis://:…@h:1/0: refused",
		`invalid "postgres://u:two words@h/d" for -x`:    `invalid "postgres://u:…@h/d" for -x`,
		"tcp://h:6379?auth=hunter2&database=1":           "tcp://h:6379?auth=…&database=1",
		"tcp://h?auth[]=ann&auth[]=hunter2":              "tcp://h?auth[]=…&auth[]=…",
		"rediss://h?ssl_password=hunter2":                "rediss://h?ssl_password=…",
		"rediss://hunter2@h":                             "rediss://…@h",
		"unix:///s?password=hunter2&db=1":                "unix:///s?password=…&db=1",
		`-archive host=h password='a \' b' user=u: no`:   "-archive host=h password=… user=u: no",
		`"postgres://h/d?sslpassword=hunter2": no`:       `"postgres://h/d?sslpassword=…": no`,
		"open sessnode-app-" + strings.Repeat("a1", 30):  "open sessnode-app-…",
		"write postgres://USER@HOST/DATABASE":            "write postgres://USER@HOST/DATABASE",
		"write redis://:PASSWORD@HOST":                   "write redis://:PASSWORD@HOST",
		"redis://h:6379 has ann@example.com":             "redis://h:6379 has ann@example.com",
		"open /etc/sessnode-cluster-key: does not exist": "open /etc/sessnode-cluster-key: does not exist",
	} {
		if got := Secrets(text); got != want {
			t.Errorf("Secrets(%q) = %q, want %q", text, got, want)
		}
	}
}
