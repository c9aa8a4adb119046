package main

import (
	"context"

	"github.com/peterbourgon/ff/v3"
	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/transfer"
	"github.com/sessnode/sessnode/internal/redis/redischeck"
	"github.com/sessnode/sessnode/node"
)

func checkCommand(std *display.Streams) *ffcli.Command {
	flags := cli.NewFlags("check")
	var source transfer.RedisSource
	var options redischeck.Options
	var planned node.Config
	flags.StringVar(&source.URL, "from", "", "`URL` of the Redis server, if it is not the argument: redis://[USER@]HOST:6379, rediss:// for TLS, unix:///PATH")
	flags.StringVar(&source.PasswordFile, "from-password-file", "", "`FILE` with the password of that server; or put it into the URL and pass that in SESSNODE_FROM")
	flags.Var(source.Rules.Libraries(), "redis-sessions", "session `LIBRARIES` that the nodes will name; see 'sessnode help serve'")
	flags.Var(&source.Rules, "redis-rules", "`RULES` that the nodes will have; see 'sessnode help serve'")
	flags.Var(flagvalue.Limits(&planned), "limits", "`LIMITS` that the nodes will have, such as lifetime=365d,session=512KiB")
	flags.IntVar(&options.KeysMax, "keys", 1_000_000, "examine at most `N` keys")
	flags.IntVar(&options.KeysPerSecond, "rate", 10_000, "examine at most `N` keys per second")
	flags.BoolVar(&options.ReadKeys, "read-keys", false, "if the server refuses MEMORY USAGE, read the keys to measure them, which resets their idle times")
	asJSON := flags.Bool("json", false, "print JSON")
	return &ffcli.Command{
		Name:       "check",
		ShortUsage: "sessnode check [flags] URL",
		ShortHelp:  "examine a running Redis, and report what can move to sessnode",
		LongHelp: `The command reads the command statistics of a Redis server and samples the keys of all its databases. It writes nothing,
and needs no sessnode cluster. It reports the commands, types, sizes and settings that will not work on sessnode, what
probably uses them, which keys look like sessions, and the value of -redis-sessions that protects their logouts. With
-redis-sessions and a merge rule, it also reads up to 100 sessions of each form, and says whether they can be merged.

The exit code is 0 if everything can move, 5 if something cannot, and 1 if the command cannot tell, as with a key that is
near the size limit. See docs/operations/migrating-from-redis.md.

EXAMPLES
  sessnode check redis://10.0.0.9:6379
  sessnode check -from-password-file redis.password -json rediss://shop@10.0.0.9:6379`,
		FlagSet: flags,
		Options: []ff.Option{cli.FromEnvironment()},
		Exec: func(ctx context.Context, args []string) error {
			switch {
			case len(args) > 1 || len(args) == 0 && source.URL == "":
				return exit.Usagef("name one Redis server, such as redis://10.0.0.9:6379")
			case len(args) == 1 && source.URL != "" && source.URL != args[0]:
				return exit.Usagef("the argument names another server than -from or SESSNODE_FROM: choose one")
			case source.Rules.FromCluster():
				return exit.Usagef("-redis-rules cluster needs nodes, and this command asks only Redis: give it the rules themselves")
			case options.KeysMax < 1 || options.KeysPerSecond < 1:
				return exit.Usagef("-keys and -rate must be above zero")
			case len(args) == 1:
				source.URL = args[0]
			}
			if err := planned.Validate(); err != nil {
				return err
			}
			limits := planned.Limits.WithDefaults()
			options.SessionBytesMax, options.LifetimeMax = limits.SessionBytesMax, limits.LifetimeMax
			return transfer.CheckRedis(ctx, std, source, options, *asJSON)
		},
	}
}
