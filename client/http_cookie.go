package client

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/sessnode/sessnode/replica"
)

// Secure selects when the session cookie has the Secure attribute, which restricts it to HTTPS.
type Secure uint8

// The choices for Secure.
const (
	// SecureAuto sets Secure, except on requests to a loopback host (localhost, 127.0.0.0/8, ::1) that show no sign of a proxy. Use
	// SecureAlways behind a proxy that rewrites the Host header to a loopback address and adds no Forwarded, X-Forwarded-* or Via
	// header.
	SecureAuto Secure = iota
	// SecureAlways sets Secure for every host.
	SecureAlways
	// SecureNever is for networks without HTTPS. Anyone who can read the traffic can hijack sessions.
	SecureNever
)

// Cookie configures the cookie that carries the session id. The zero value is safe: scripts cannot read the cookie, browsers send it
// only over HTTPS and withhold it from cross-site requests (SameSite=Lax), and they delete it when they close.
type Cookie struct {
	Name     string        // Name defaults to "sid". The prefix "__Host-" keeps sibling domains from setting the cookie.
	Path     string        // Path defaults to "/".
	Domain   string        // Domain defaults to the request's host, without subdomains.
	MaxAge   time.Duration // MaxAge counts from the last visit, up to the session's deadline. By default the cookie lasts until the browser closes.
	SameSite http.SameSite // SameSite defaults to Lax.
	Secure   Secure        // Secure defaults to SecureAuto.
	// ScriptAccess omits HttpOnly, so that scripts on the page can read the id.
	ScriptAccess bool
	// Partitioned gives each embedding site its own session (CHIPS). It requires a Secure cookie.
	Partitioned bool
}

func (c Cookie) withDefaults() Cookie {
	c.Name = cmp.Or(c.Name, "sid")
	c.Path = cmp.Or(c.Path, "/")
	if c.SameSite == 0 || c.SameSite == http.SameSiteDefaultMode {
		c.SameSite = http.SameSiteLaxMode
	}
	return c
}

// Validate returns an error if browsers would drop the cookie or ignore one of its settings. The zero Cookie is valid.
func (c Cookie) Validate() error {
	c = c.withDefaults()
	return cmp.Or(c.checkAccepted(), c.checkIgnored())
}

// checkAccepted reports a cookie that browsers do not store or never send back.
func (c Cookie) checkAccepted() error {
	probe := http.Cookie{Name: c.Name, Value: "x", Path: c.Path, Domain: c.Domain}
	if err := probe.Valid(); err != nil {
		return fmt.Errorf("cookie: %w", err)
	}
	switch {
	case strings.ContainsAny(c.Path, neverInPaths):
		return fmt.Errorf("cookie: Path %q has one of the characters %s; browsers never send it back", c.Path, neverInPaths)
	case c.MaxAge < 0 || c.MaxAge%time.Second != 0:
		return fmt.Errorf("cookie: MaxAge %v is not a whole number of seconds", c.MaxAge)
	case c.Secure > SecureNever:
		return fmt.Errorf("cookie: Secure is %d, which is not a valid value", c.Secure)
	case c.Secure == SecureNever && c.mustBeSecure():
		return errors.New("cookie: browsers refuse SameSite=None, Partitioned and the prefixes __Host- and __Secure- without Secure")
	case strings.HasPrefix(c.Name, "__Host-") && (c.Path != "/" || c.Domain != ""):
		return errors.New("cookie: the prefix __Host- excludes a Domain and a Path other than /")
	}
	return nil
}

// mustBeSecure reports whether browsers refuse the cookie without Secure, even on loopback.
func (c Cookie) mustBeSecure() bool {
	return c.SameSite == http.SameSiteNoneMode || c.Partitioned ||
		strings.HasPrefix(c.Name, "__Host-") || strings.HasPrefix(c.Name, "__Secure-")
}

// read returns the session ids in a request, in the browser's order, and whether it has the cookie at all. Malformed
// values are dropped: they are neither looked up nor adopted as an id.
func (c Cookie) read(h http.Header) (ids []string, sent bool) {
	r := http.Request{Header: h}
	cookies := r.CookiesNamed(c.Name)
	for _, cookie := range cookies {
		if len(ids) < idsMax && replica.WellFormedID(cookie.Value) && !slices.Contains(ids, cookie.Value) {
			ids = append(ids, cookie.Value)
		}
	}
	return ids, len(cookies) > 0
}

// set adds the session cookie to a response. An age of 0 lasts until the browser closes.
func (c Cookie) set(h http.Header, r *http.Request, id string, age time.Duration) {
	seconds := int(age / time.Second)
	if age < 0 {
		seconds = -1
	}
	c.write(h, r, id, seconds)
}

// expire makes the browser delete the cookie.
func (c Cookie) expire(h http.Header, r *http.Request) { c.write(h, r, "", -1) }

func (c Cookie) write(h http.Header, r *http.Request, value string, maxAgeSeconds int) {
	cookie := http.Cookie{
		Name: c.Name, Value: value, Path: c.Path, Domain: c.Domain, MaxAge: maxAgeSeconds,
		SameSite: c.SameSite, HttpOnly: !c.ScriptAccess, Secure: c.secureFor(r), Partitioned: c.Partitioned,
	}
	h.Add("Set-Cookie", cookie.String())
	// A shared cache could otherwise give one visitor's cookie to another.
	h.Add("Cache-Control", `no-cache="Set-Cookie"`)
}

func (c Cookie) secureFor(r *http.Request) bool {
	if c.Secure != SecureAuto {
		return c.Secure == SecureAlways
	}
	return c.mustBeSecure() || r.TLS != nil || proxied(r.Header) || !loopbackHost(r.Host)
}

// proxied reports whether a proxy has forwarded the request. Then the Host header may not be the browser's.
func proxied(h http.Header) bool {
	for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Proto", "X-Forwarded-Host", "Via"} {
		if h.Get(name) != "" {
			return true
		}
	}
	return false
}

// hostname returns a Host header in lower case and without its port.
func hostname(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.TrimSuffix(strings.ToLower(strings.Trim(host, "[]")), ".")
}

// loopbackHost reports whether a Host header, with or without port, is a loopback address or name.
func loopbackHost(host string) bool {
	host = hostname(host)
	if host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return true
	}
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.Unmap().IsLoopback()
}

// checkIgnored reports a setting that browsers ignore. The site may still work: browsers replace an ignored Path with the directory of
// the request.
func (c Cookie) checkIgnored() error {
	switch {
	case !strings.HasPrefix(c.Path, "/"):
		return fmt.Errorf("cookie: Path %q does not begin with /, so browsers ignore it", c.Path)
	case len(c.Path) > attributeLenMax:
		return fmt.Errorf("cookie: Path of %d bytes; browsers ignore more than %d", len(c.Path), attributeLenMax)
	case c.SameSite < http.SameSiteDefaultMode || c.SameSite > http.SameSiteNoneMode:
		return fmt.Errorf("cookie: SameSite is %d, which is not a valid value", c.SameSite)
	}
	return nil
}

// attributeLenMax is the longest attribute value that browsers accept (draft-ietf-httpbis-rfc6265bis).
const attributeLenMax = 1024

// neverInPaths are characters that browsers send percent-encoded or not at all. A cookie whose Path has one is never
// sent back.
const neverInPaths = " \"#<>?`{}"
