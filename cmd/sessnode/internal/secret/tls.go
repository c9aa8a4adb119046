package secret

import (
	"flag"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/wire"
)

// TLSFiles are the flags for the operator's own certificates.
type TLSFiles struct{ Cert, Key, CA string }

// Define registers the flags.
func (t *TLSFiles) Define(flags *flag.FlagSet) {
	flags.StringVar(&t.Cert, "tls-cert", "", "`FILE` with a PEM certificate from your own CA, instead of one derived from the key; "+
		"see docs/operations/security.md")
	flags.StringVar(&t.Key, "tls-key", "", "`FILE` with the certificate's PEM private key; other users must not be able to read it")
	flags.StringVar(&t.CA, "tls-ca", "", "`FILE` with the PEM certificates of the CAs to trust")
}

// Load reads the certificates, or returns nil if no flag is given.
func (t *TLSFiles) Load() (*wire.PKI, error) {
	if *t == (TLSFiles{}) {
		return nil, nil
	}
	if t.Cert == "" || t.Key == "" || t.CA == "" {
		return nil, exit.Usagef("-tls-cert, -tls-key and -tls-ca must be used together: set all three")
	}
	if err := CheckFile("private key", t.Key); err != nil {
		return nil, err
	}
	pki, err := wire.LoadPKI(t.Cert, t.Key, t.CA)
	if err != nil {
		return nil, exit.AsConfig(err)
	}
	return pki, nil
}
