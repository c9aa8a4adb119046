package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"

	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/secret"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/wholefile"
	"github.com/sessnode/sessnode/wire"
)

func keygenCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("keygen")
	output := flags.String("o", "", "new `FILE` for the key, readable only by its owner. Default: standard output")
	ofClient := flags.Bool("client", false, "derive the client key from the cluster key in -from or "+secret.KeyVariable)
	from := flags.String("from", "", "`FILE` with the cluster key to derive from, or with -app also a client key; needs -client")
	app := flags.String("app", "", "`APP` is the only application whose sessions the key gives access to; needs -client")
	ifMissing := flags.Bool("if-missing", false, "succeed, and change nothing, if the file of -o already has such a key")
	return &ffcli.Command{
		Name:       "keygen",
		ShortUsage: "sessnode keygen [-o FILE [-if-missing]] [-client [-from FILE] [-app APP]]",
		ShortHelp:  "generate a cluster key, or derive a client key from it",
		LongHelp: `Nodes and operators use the cluster key. Applications use a client key, which gives access to sessions only. A cluster
key always yields the same client key. With -app, the key gives access to the sessions of one application; nodes need no
setting for that.

EXAMPLE
  sessnode keygen -o cluster.key
  sessnode keygen -client -from cluster.key -o client.key
  sessnode keygen -client -app shop -from cluster.key -o shop.key`,
		FlagSet: flags,
		Exec: cli.WithoutArguments(func(context.Context) error {
			if *ifMissing && *output == "" {
				return exit.Usagef("-if-missing requires -o: name the key's file")
			}
			key, err := chooseKey(*ofClient, *from, *app)
			if err != nil {
				return err
			}
			if _, err := os.Stat(*output); *ifMissing && err == nil {
				return keepKey(std, key, *output)
			}
			return putKey(std, key, *output)
		}),
	}
}

// chooseKey generates a cluster key, or derives a client key from an existing one.
func chooseKey(ofClient bool, from, app string) (wire.Key, error) {
	if !ofClient {
		if app != "" {
			return wire.Key{}, exit.Usagef("-app requires -client: a cluster key gives access to every application")
		}
		if from != "" {
			return wire.Key{}, exit.Usagef("-from requires -client: a new cluster key is random, not derived")
		}
		return wire.GenerateKey(rand.Reader)
	}
	cluster, err := secret.ReadKey(from)
	if err != nil {
		return wire.Key{}, err
	}
	if cluster.IsZero() {
		return wire.Key{}, exit.Usagef("-client needs the cluster key: name its file with -from")
	}
	if app != "" {
		return cluster.AppKey(app)
	}
	return cluster.ClientKey()
}

// keepKey returns an error unless the file has a key that can stand for the new one: the same client key, or any cluster key.
func keepKey(std *display.Streams, key wire.Key, file string) error {
	old, err := secret.ReadKeyFile(file)
	if err != nil {
		return err
	}
	if old.IsClient() != key.IsClient() || key.IsClient() && old.Text() != key.Text() {
		return exit.Configf("%s has another kind of key, or that of another cluster or application: remove it or choose another name", file)
	}
	_, err = fmt.Fprintf(std.Err, "%s exists and is kept; fingerprint %s\n", display.Escape(file), old.Fingerprint())
	return err
}

// putKey writes a key to standard output or to a new file that only its owner can read. It prints the key's fingerprint,
// never the key.
func putKey(std *display.Streams, key wire.Key, file string) error {
	if file == "" {
		_, err := fmt.Fprintln(std.Out, key.Text())
		return err
	}
	err := writeKeyFile(key, file)
	if errors.Is(err, fs.ErrExist) {
		return exit.Configf("%s exists: remove it or choose another name; overwriting a cluster key would lock you out of its cluster", file)
	}
	if err != nil {
		return err
	}
	kind := "cluster key"
	if key.IsClient() {
		kind = "client key"
	}
	if key.App() != "" {
		kind += " for the application " + strconv.Quote(key.App())
	}
	_, err = fmt.Fprintf(std.Err, "%s written to %s; fingerprint %s\n", kind, display.Escape(file), key.Fingerprint())
	return err
}

// writeKeyFile writes a key to a new file. If the name is taken, the error is fs.ErrExist.
func writeKeyFile(key wire.Key, file string) error {
	if _, err := os.Lstat(file); err == nil { // This is the reason to give even if the directory is read-only.
		return fs.ErrExist
	}
	f, err := wholefile.Create(file, 0o600)
	if err != nil {
		return exit.AsConfig(err)
	}
	defer f.Discard()
	if err := f.Fill([]byte(key.Text() + "\n")); err != nil {
		return err
	}
	return f.Add(file)
}
