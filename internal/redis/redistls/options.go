package redistls

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// Parameters has the names of the TLS parameters. The last is go-redis's, and the others are redis-py's.
var Parameters = []string{"ssl_ca_certs", "ssl_certfile", "ssl_keyfile", "ssl_cert_reqs", "ssl_check_hostname", "skip_verify"}

// Options are the TLS parameters of a URL. The zero value verifies the server with the system's certificate authorities.
type Options struct {
	caFile            string
	certFile, keyFile string
	anyCertificate    bool
	anyName           bool
}

// Parse reads the TLS parameters of a URL, and ignores the others. As in both libraries, an empty value stands for the default.
func Parse(u *url.URL) (Options, error) {
	query := u.Query()
	for _, name := range Parameters {
		switch values := query[name]; {
		case len(values) > 0 && u.Scheme != "rediss":
			return Options{}, fmt.Errorf("%s is a parameter of TLS, which %s:// does not use: write rediss://HOST:PORT, or remove it", name, u.Scheme)
		case len(slices.Compact(slices.Clone(values))) > 1:
			return Options{}, fmt.Errorf("the URL gives %s several values: give it one", name)
		}
	}
	o := Options{caFile: query.Get("ssl_ca_certs"), certFile: query.Get("ssl_certfile"), keyFile: query.Get("ssl_keyfile")}
	if o.keyFile != "" && o.certFile == "" {
		return Options{}, errors.New("the URL has ssl_keyfile without a certificate: add ssl_certfile=FILE")
	}
	// These are the values that redis-py's to_bool takes for false.
	o.anyName = slices.Contains([]string{"0", "f", "false", "n", "no"}, strings.ToLower(query.Get("ssl_check_hostname")))
	var err error
	o.anyCertificate, err = acceptsAnyCertificate(query.Get("ssl_cert_reqs"), query.Get("skip_verify"))
	return o, err
}

// Warning says what the parameters of a URL leave unverified. It is empty if there is nothing, or if the URL is invalid.
func Warning(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	switch o, err := Parse(u); {
	case err != nil:
	case o.anyCertificate:
		return "the certificate of this Redis is not verified, so whoever can intercept the connection can read its password and sessions"
	case o.anyName:
		return "the name in the certificate of this Redis is not verified, so whoever has any certificate from a trusted authority can pose as it"
	}
	return ""
}

// acceptsAnyCertificate reads the values of ssl_cert_reqs and skip_verify.
func acceptsAnyCertificate(certReqs, skipVerify string) (bool, error) {
	// Celery's URLs have the names of Python's constants, such as CERT_NONE. For a client, Python treats optional as required.
	mode := strings.TrimPrefix(strings.ToLower(certReqs), "cert_")
	isNone, skips := mode == "none", skipVerify == "true" || skipVerify == "1"
	switch {
	case certReqs != "" && !isNone && mode != "optional" && mode != "required":
		return false, fmt.Errorf("the URL has ssl_cert_reqs=%q: write required or none", certReqs)
	case skipVerify != "" && !skips && skipVerify != "false" && skipVerify != "0":
		return false, fmt.Errorf("the URL has skip_verify=%q: write true or false", skipVerify)
	case certReqs != "" && skipVerify != "" && isNone != skips:
		return false, fmt.Errorf("ssl_cert_reqs=%s contradicts skip_verify=%s: remove one of them", certReqs, skipVerify)
	}
	return isNone || skips, nil
}
