package appcheck

import (
	"cmp"
	"fmt"

	"github.com/sessnode/sessnode/client"
)

// KeyWarnings warns if an accepted key selects another application than the main key, so that a key rotation changes the application.
// That cannot happen if -app or a certificate selects it.
func KeyWarnings(conf client.Config) []string {
	if conf.App != "" || conf.PKI != nil {
		return nil
	}
	used := cmp.Or(conf.Key.App(), client.AppDefault)
	for _, key := range conf.Accept {
		if other := cmp.Or(key.App(), client.AppDefault); other != used {
			return []string{fmt.Sprintf("the main key selects the application %q, but an accepted key selects %q, so a rotation between them "+
				"logs all users out: derive both keys with the same -app, or name the right application with -app", used, other)}
		}
	}
	return nil
}
