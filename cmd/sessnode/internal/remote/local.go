package remote

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/secret"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/settings"
	"github.com/sessnode/sessnode/wire"
)

// credentials name the files of this machine's node that the flags leave out.
type credentials struct {
	keyFile string
	tls     secret.TLSFiles
}

// Key returns the key that the command connects with. If that depends on the node's answer, it connects to find out.
func Key(ctx context.Context, std *display.Streams, c Flags) (wire.Key, error) {
	if c.local.keyFile == "" {
		return secret.ReadKey(c.KeyFile)
	}
	dialed, conf, err := DialWithConfig(ctx, std, c)
	if err == nil {
		_ = dialed.Close() // nothing is in flight
	}
	return conf.Key, err
}

// AcceptedKeys returns the keys of -accept-key-files, or else the readable ones that the settings of this machine's node name there.
func (c Flags) AcceptedKeys() ([]wire.Key, error) {
	if c.Accept != "" {
		return secret.ReadKeys(string(c.Accept))
	}
	keys, _ := secret.ReadAvailableKeys(c.localAccept) // The caller says which key it lacks.
	return keys, nil
}

// Hint continues a sentence about a node that does not answer: where its address comes from, or why the settings did not supply one.
func (c Flags) Hint() string {
	if c.hint == "" {
		return ""
	}
	return "; " + c.hint
}

// useLocal completes the flags from the settings of this machine's node. A command that names a node and a key needs none of them.
func (c *Flags) useLocal(flags *flag.FlagSet, local settings.Local) {
	hasNode, hasKey := cli.IsGiven(flags, "node"), cli.IsGiven(flags, "key-file") || secret.HasKeyInEnvironment()
	hasCertificate := cli.IsGiven(flags, "tls-cert") || cli.IsGiven(flags, "tls-key") || cli.IsGiven(flags, "tls-ca")
	if addr, origin := local.Node(); !hasNode && addr != "" {
		c.Nodes, c.hint = addr, "the address is from "+origin
	} else if !hasNode && local.Problem != nil {
		c.hint = "this machine's settings were not used: " + local.Problem.Error()
	}
	c.LocalApp = local.Value("app")
	c.localAdmin = adminListenerOf(flags, local)
	if hasCertificate || hasNode && hasKey {
		return
	}
	c.local.tls = secret.TLSFiles{Cert: local.File("tls-cert"), Key: local.File("tls-key"), CA: local.File("tls-ca")}
	if !cli.IsGiven(flags, "accept-key-files") {
		c.localAccept = local.AcceptKeyFiles()
	}
	if !hasKey {
		c.local.keyFile = local.KeyFile()
	}
}

// connect tries the credentials of this machine's node, and then the flags alone: the packages install a key on every machine, also where
// somebody runs a node without one.
func (c Flags) connect(ctx context.Context) (*client.Client, client.Config, error) {
	if c.local == (credentials{}) {
		return c.connectOnce(ctx)
	}
	completed := c
	completed.tls = c.local.tls
	if c.local.keyFile != "" {
		completed.KeyFile = c.local.keyFile
	}
	dialed, conf, localErr := completed.connectOnce(ctx)
	if localErr == nil || !secret.IsKeyError(localErr) && exit.Code(localErr) != exit.Config {
		return dialed, conf, localErr
	}
	dialed, conf, err := c.connectOnce(ctx)
	switch {
	case !secret.IsKeyError(err) && !errors.Is(err, wire.ErrDevelopmentKey):
		return dialed, conf, err
	case errors.Is(localErr, fs.ErrPermission):
		return nil, conf, exit.Explain(err, "%s requires a key, and this user cannot read %s: run the command with sudo, or name another with %s",
			c.Nodes, c.local.describe(), c.local.flags())
	}
	return nil, conf, fmt.Errorf("%w; the command tried %s", localErr, c.local.describe())
}

func (c Flags) connectOnce(ctx context.Context) (*client.Client, client.Config, error) {
	conf, err := c.Config()
	if err != nil {
		return nil, conf, err
	}
	accepted, unread := secret.ReadAvailableKeys(c.localAccept)
	if !conf.Key.IsZero() {
		conf.Accept = append(conf.Accept, accepted...)
	}
	dialed, err := DialConfig(ctx, conf)
	if secret.IsKeyError(err) && unread != nil {
		err = fmt.Errorf("%w; a key in accept-key-files was not used: %v", err, unread)
	}
	if err != nil && exit.Code(err) == exit.Network {
		err = c.explainSilence(ctx, err)
	}
	return dialed, conf, err
}

func (l credentials) describe() string {
	if l.tls.Key != "" {
		return l.tls.Key
	}
	return l.keyFile
}

// flags returns the flags that take the place of the credentials.
func (l credentials) flags() string {
	if l.tls.Key != "" {
		return "-tls-cert, -tls-key and -tls-ca"
	}
	return "-key-file"
}
