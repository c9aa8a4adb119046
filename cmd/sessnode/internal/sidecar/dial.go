package sidecar

import (
	"context"
	"time"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/appcheck"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
)

// usageTimeout is how long a silent member may delay the start of a proxy.
const usageTimeout = time.Second

// dial connects to the cluster, and says so if the proxy's application has no sessions. It must look before the proxy serves, because the
// first visitor creates one.
func dial(ctx context.Context, conf client.Config) (*client.Client, error) {
	c, err := remote.DialConfig(ctx, conf)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, min(usageTimeout, conf.Timeout/2))
	defer cancel()
	usage := appcheck.Ask(ctx, c)
	const remedy = "if its users should be logged in, check -app and the application of the key"
	switch others := usage.Others(c.App()); {
	case !usage.IsEmpty(c.App()):
	case others == "":
		conf.Log.Info("the proxy's application has no sessions yet", "app", c.App(), "remedy", remedy)
	default:
		conf.Log.Warn("the proxy's application has no sessions, but others have", "app", c.App(), "others", others, "remedy", remedy)
	}
	return c, nil
}
