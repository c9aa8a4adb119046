package admin

import (
	"crypto/sha256"
	"crypto/subtle"
	"net/http"
	"strings"
)

// requireToken passes on requests with the token or a verified certificate. Without a token it passes on all requests.
func requireToken(next http.Handler, token string) http.Handler {
	if token == "" {
		return next
	}
	want := sha256.Sum256([]byte(token))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got := sha256.Sum256([]byte(tokenOf(r)))
		authenticated := subtle.ConstantTimeCompare(got[:], want[:]) == 1
		if !authenticated && !hasCertificate(r) {
			w.Header()["WWW-Authenticate"] = []string{"Bearer", `Basic realm="sessnode", charset="UTF-8"`}
			writeText(w, http.StatusUnauthorized, "a bearer token is asked for, or the token as a password")
			return
		}
		next.ServeHTTP(w, r)
	})
}

// hasCertificate reports whether the client has shown a certificate that Config.TLS verifies.
func hasCertificate(r *http.Request) bool { return r.TLS != nil && len(r.TLS.VerifiedChains) > 0 }

// tokenOf returns a request's token: a bearer token, or the password of basic authentication. Browsers use the latter, because
// a page cannot set headers for its event streams.
func tokenOf(r *http.Request) string {
	if _, password, ok := r.BasicAuth(); ok {
		return password
	}
	scheme, given, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return given
}
