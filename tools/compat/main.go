package main

import (
	"flag"
	"fmt"
	"os"
)

// checks are the subcommands.
var checks = map[string]func(*versions) error{"api": checkAPI, "upgrade": checkUpgrade, "data": checkData,
	"jars": checkJars, "charts": checkCharts, "java-sessions": checkJavaSessions, "build": buildReleases, "build-node": buildNodes}

func main() {
	flags := flag.NewFlagSet("compat", flag.ExitOnError)
	from := flags.String("from", fromAll, "`REV` to check against, or all, newest or older of the releases in released.txt")
	flags.IntVar(&upgradeSlots, "slots", upgradeSlots, "`N` slots and requests a second in the upgrades with Go clients; another value skips those with Redis clients, and 1024 needs an idle machine")
	flags.StringVar(&upgradePolicies, "split", upgradePolicies, "`POLICIES` to upgrade under, with commas")
	flags.BoolVar(&upgradeEvents, "events", false, "also upgrade and roll back with consumer groups")
	flags.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: go run . api|jars|charts|upgrade|data|java-sessions|build|build-node [-from REV] [-slots N] [-split POLICIES] [-events]")
		flags.PrintDefaults()
		os.Exit(2)
	}
	if len(os.Args) < 2 || checks[os.Args[1]] == nil {
		flags.Usage()
	}
	_ = flags.Parse(os.Args[2:]) // exits on an error
	if flags.NArg() > 0 {
		flags.Usage()
	}
	if err := run(checks[os.Args[1]], *from); err != nil {
		fmt.Fprintln(os.Stderr, "compat:", err)
		os.Exit(1)
	}
}

func run(check func(*versions) error, from string) error {
	dir, err := os.MkdirTemp("", "compat")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	v, err := checkOut("../..", from, dir)
	if err != nil {
		return err
	}
	return check(v)
}
