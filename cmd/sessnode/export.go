package main

import (
	"context"
	"flag"
	"os"
	"regexp"
	"slices"

	"github.com/peterbourgon/ff/v3"
	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/transfer"
)

func exportCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("export")
	var conn remote.Flags
	conn.Define(flags)
	app := flags.String("app", "", "`APP` is the application to export (default all; with -to, that of the key, or the one named 'default')")
	var target transfer.RedisTarget
	flags.StringVar(&target.URL, "to", "", "`URL` of a Redis server to export to, instead of a file; 'sessnode import -h' describes the URLs")
	flags.StringVar(&target.PasswordFile, "to-password-file", "", "`FILE` with the password of that server; or put it into the URL and pass that in SESSNODE_TO")
	flags.StringVar(&target.Match, "match", "", "`PATTERN` of the keys to export to Redis, such as 'sess:*' (default all)")
	flags.BoolVar(&target.Replace, "replace", false, "first delete all keys in Redis that match -match, in the database that the URL names")
	flags.Var(target.Rules.Libraries(), "redis-sessions", "session `LIBRARIES` of your proxies, for -to (default those of the nodes)")
	flags.Var(&target.Rules, "redis-rules", "`RULES` of your proxies, from which -to takes maximum ages and locks (default those of the nodes)")
	asJSON := flags.Bool("json", false, "print JSON, with -to")
	return &ffcli.Command{
		Name:       "export",
		ShortUsage: "sessnode export [flags] FILE | -to URL",
		ShortHelp:  "save all sessions to a file, or move an application back to Redis",
		LongHelp: `The file contains every session and logout, encrypted with the cluster key, so keep that key. The cluster keeps serving
during the export. A session that changes meanwhile is saved as it was either before or after the change; later writes
are not in the file. With - as FILE, the export goes to standard output. Flags may also be given as SESSNODE_NODE and so
on.

The export replaces FILE only after it has been read back. The command keeps the earlier FILE as FILE.kept-N, and warns,
if the export lacks a quarter or more of that file's unexpired sessions, if it has fewer than half their number, or
if that file cannot be read with this key. For a backup, name the file: with '- > FILE', the shell empties it first.

If a member is unreachable and may hold other sessions, the command writes FILE.partial instead, and exits with 4. If
-app names an application without sessions, it writes no file, and exits with 6.

With -to, it copies one application's live Redis keys to a Redis server, with their databases and TTLs. If the URL names
a database, it copies only that one. Stop the application first: the command fails if a key changes meanwhile. If Redis
already has selected keys, the command changes nothing and exits with 5, because they may be sessions that have been
logged out since. -replace deletes them. Never export again after the application has switched to Redis, because that
undoes its logouts there. See docs/operations/migrating-from-redis.md.

EXAMPLES
  sessnode export -key-file cluster.key sessions.export
  sessnode export -key-file old.key -node 10.0.0.1 - | sessnode import -from-key-file old.key -key-file new.key -node 10.1.0.1 -
  sessnode export -key-file cluster.key -app shop -to redis://10.0.0.9:6379/0 -match 'sess:*' -replace`,
		FlagSet: flags,
		Options: []ff.Option{cli.FromEnvironment()},
		Exec: func(ctx context.Context, args []string) error {
			switch misplaced := redisOnlyFlag(flags); {
			case len(args) == 0 && target.URL != "":
				if target.Replace && os.Getenv(cli.VariableOf("replace")) != "" {
					return exit.Usagef("-replace deletes keys, so give it on the command line, and unset SESSNODE_REPLACE")
				}
				conn.App = *app
				return transfer.ExportRedis(ctx, std, conn, target, *asJSON)
			case len(args) != 1:
				return exit.Usagef("name the file to write, or - for standard output, or a Redis server with -to")
			case redisURL.MatchString(args[0]):
				return exit.Usagef("the argument is a URL, not a file: write -to before it")
			case misplaced != "":
				return exit.Usagef("-%s applies only to an export to Redis: give either a file or -to", misplaced)
			}
			return transfer.Export(ctx, std, conn, *app, args[0])
		},
	}
}

var redisURL = regexp.MustCompile(`^(rediss?|unix)://`)

// redisOnlyFlag returns a flag that was given although an export to a file ignores it, or "". A value from the environment does not count,
// because it may be meant for another command.
func redisOnlyFlag(flags *flag.FlagSet) (name string) {
	redisOnly := []string{"to", "to-password-file", "match", "replace", "redis-sessions", "redis-rules", "json"}
	flags.Visit(func(f *flag.Flag) {
		if slices.Contains(redisOnly, f.Name) && os.Getenv(cli.VariableOf(f.Name)) == "" {
			name = f.Name
		}
	})
	return name
}
