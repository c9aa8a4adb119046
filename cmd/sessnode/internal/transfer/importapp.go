package transfer

import (
	"context"
	"fmt"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/appcheck"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
)

// warnOfOtherApps warns if the keys, the settings or the cluster suggest that the import is meant for another application than the
// client's. localApp is the application in the settings file, or "".
func warnOfOtherApps(ctx context.Context, std *display.Streams, c *client.Client, conf client.Config, localApp string) {
	for _, text := range appcheck.KeyWarnings(conf) {
		fmt.Fprintf(std.Err, "WARNING: %s\n", text)
	}
	isChosen := remote.AppOf(conf) != ""
	asked := std.Waiting("asking for the applications")
	doubt := appcheck.Ask(ctx, c).DoubtAboutImport(c.App(), isChosen)
	asked()
	if !isChosen && localApp != "" && localApp != c.App() {
		doubt = "the settings file names " + display.Quote(localApp)
	}
	if doubt != "" {
		fmt.Fprintf(std.Err, "WARNING: the keys go into application %s, but %s: a proxy or client reads only the application of its key, so if "+
			"that is another, import again with -app\n", display.Quote(c.App()), doubt)
	}
}
