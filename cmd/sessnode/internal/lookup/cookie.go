package lookup

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/internal/redact"
	"github.com/sessnode/sessnode/replica"
)

// clues are the readings of an operator's text. No signature is checked: whoever may run the commands can read all sessions.
type clues struct {
	keys    []string  // the text itself, and without its quotes
	name    string    // as lists show it
	cookies []*cookie // at least one; a text that is no header counts as one cookie
}

// cookie has the readings of one cookie, all of which stand for the same session.
type cookie struct {
	ids    []string // ids holds the session ids of the Go and Java clients.
	hashed []string // the ids that the adapters for scs and fiber would make of the tokens
	tokens []string // what a Redis key may end with

	encrypted []laravelCookie
}

// cluesOf reads an id, a key, a name from a list, a cookie's value, NAME=VALUE, or a whole header.
func cluesOf(text string) *clues {
	c, bare := &clues{}, unquote(text)
	add(&c.keys, text)
	add(&c.keys, bare)
	name := strings.ReplaceAll(bare, "...", redact.Ellipsis)
	if strings.Contains(name, redact.Ellipsis) || strings.HasPrefix(name, "db") { // a short key has only its database added
		c.name = name
	}
	for _, pair := range separator.Split(header.ReplaceAllString(bare, ""), -1) {
		k := &cookie{}
		k.addValue(pair)
		if _, value, ok := strings.Cut(pair, "="); ok {
			k.addValue(value)
		}
		c.cookies = append(c.cookies, k)
	}
	add(&c.cookies[0].tokens, bare)
	return c
}

// ids returns the ids of the Go and Java clients in all cookies.
func (c *clues) ids() (all []string) {
	for _, k := range c.cookies {
		for _, id := range k.ids {
			add(&all, id)
		}
	}
	return all
}

// tokensOf returns the tokens of some cookies.
func tokensOf(cookies []*cookie) (all []string) {
	for _, k := range cookies {
		for _, token := range k.tokens {
			add(&all, token)
		}
	}
	return all
}

var (
	header = regexp.MustCompile(`(?im)^((set-)?cookie:\s*|(authorization:\s*)?bearer\s+)`)
	// separator matches what stands between cookies, also in a header that has several lines or was joined from them.
	separator = regexp.MustCompile(`[;\n]|,\s`)
	// token matches the session ids of all libraries, with a route or a signature after a dot.
	token = regexp.MustCompile(`^([-\w,]{16,256})(\.|$)`)
	// gorillaID matches the id of redistore within its gob encoding.
	gorillaID = regexp.MustCompile(`[A-Z2-7]{52}$`)
)

func unquote(text string) string {
	text = strings.TrimSpace(text)
	for _, q := range [][2]string{{`"`, `"`}, {`'`, `'`}, {"`", "`"}, {"“", "”"}, {"‘", "’"}} {
		if len(text) >= len(q[0])+len(q[1]) && strings.HasPrefix(text, q[0]) && strings.HasSuffix(text, q[1]) {
			return strings.TrimSpace(text[len(q[0]) : len(text)-len(q[1])])
		}
	}
	return text
}

// addValue adds the readings of a cookie's value.
func (c *cookie) addValue(value string) {
	value = unquote(value)
	if decoded, err := url.PathUnescape(value); err == nil { // Express, PHP and Laravel encode it
		value = unquote(decoded)
	}
	if signed, ok := strings.CutPrefix(value, "s:"); ok { // express-session: s:ID.SIGNATURE
		if dot := strings.LastIndexByte(signed, '.'); dot > 0 {
			signed = signed[:dot]
		}
		add(&c.tokens, signed)
		return
	}
	c.addID(value)
	decoded, ok := decodeBase64(value)
	if !ok {
		return
	}
	c.addID(string(decoded)) // Spring Session
	if sealed, ok := parseLaravel(decoded); ok {
		c.encrypted = append(c.encrypted, sealed)
	}
	if parts := bytes.SplitN(decoded, []byte("|"), 3); len(parts) == 3 { // gorilla's securecookie: DATE|VALUE|MAC
		gob, _ := decodeBase64(string(parts[1])) // an encrypted value has no id to find
		add(&c.tokens, string(gorillaID.Find(gob)))
	}
}

// addID adds the readings of a library's session id, which may be followed by a dot and a jvmRoute or a signature.
func (c *cookie) addID(id string) {
	if len(id) >= model.IDLen && replica.WellFormedID(id[:model.IDLen]) && (len(id) == model.IDLen || id[model.IDLen] == '.') {
		add(&c.ids, id[:model.IDLen])
		return
	}
	m := token.FindStringSubmatch(id)
	if m == nil {
		return
	}
	plain := m[1]
	if dotted := plain[:model.TagLen] + "." + plain[model.TagLen:]; replica.WellFormedID(dotted) { // our Tomcat manager leaves the dot out
		add(&c.ids, dotted)
	}
	add(&c.tokens, id) // Redisson's keys have the route
	add(&c.tokens, plain)
	sum := sha256.Sum256([]byte(plain))
	add(&c.tokens, "2::"+hex.EncodeToString(sum[:])) // Rack::Session::SessionId#private_id
	if adapted, err := replica.NewID(bytes.NewReader(sum[:])); err == nil {
		add(&c.hashed, adapted)
	}
}

// decodeBase64 accepts both alphabets, with or without padding.
func decodeBase64(text string) ([]byte, bool) {
	text = strings.NewReplacer("-", "+", "_", "/").Replace(strings.TrimRight(text, "="))
	decoded, err := base64.RawStdEncoding.DecodeString(text)
	return decoded, err == nil
}

// add adds a reading to a list, unless it is empty or there already.
func add(list *[]string, text string) {
	if text != "" && !slices.Contains(*list, text) {
		*list = append(*list, text)
	}
}
