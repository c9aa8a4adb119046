package chaoscmd

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"

	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/chaos"
	"github.com/sessnode/sessnode/chaos/control"
	"github.com/sessnode/sessnode/chaos/lab"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
)

// All returns the subcommands of sessnode chaos.
func All(std *display.Streams) []*ffcli.Command {
	return slices.Concat([]*ffcli.Command{chaosRunCommand(std), chaosJudgeCommand(std), chaosLabCommand(std)}, faultCommands(std),
		[]*ffcli.Command{chaosCleanCommand(std)})
}

// explainChaos classifies an error of package chaos for its exit code, and adds the remedy.
func explainChaos(err error) error {
	switch {
	case errors.Is(err, chaos.ErrOptions), errors.Is(err, chaos.ErrOrder), errors.Is(err, control.ErrName):
		return exit.AsUsage(err)
	case errors.Is(err, control.ErrDir), errors.Is(err, control.ErrUnsupported), errors.Is(err, chaos.ErrSchedule):
		return exit.AsConfig(err)
	case errors.Is(err, control.ErrTaken):
		return exit.Configf("%w: stop it with Ctrl-C, or start a second lab with -lab NAME", err)
	case errors.Is(err, lab.ErrUnsupported):
		return exit.Configf("%w: use -network switch", err)
	}
	return err
}

// chaosReport prints a result. It returns ErrViolation if the result has violations.
func chaosReport(std *display.Streams, r *chaos.Result, asJSON bool, dir string) error {
	err := display.Print(std.Out, r, asJSON, func(w io.Writer, r *chaos.Result) error { return r.Print(w) })
	if dir != "" {
		fmt.Fprintf(std.Err, "results: %s\n", display.Escape(dir))
	}
	if r.Logs != "" {
		fmt.Fprintf(std.Err, "logs of the nodes: %s\n", display.Escape(r.Logs))
	}
	if err == nil && r.Violations() > 0 {
		return fmt.Errorf("%w: %s found violations", exit.ErrViolation, display.Count(r.Violations(), "check"))
	}
	if err == nil && r.Run.Redis && r.Undecided() > 0 && !r.Early {
		return fmt.Errorf("%s remained undecided: the run does not show linearizability", display.Count(r.Undecided(), "Redis check"))
	}
	return err
}

// defineNetwork registers -network, for the commands that start a lab.
func defineNetwork(flags *flag.FlagSet, network *string) {
	flagvalue.DefineChoice(flags, network, "network", chaos.NetworkAuto, "`KIND` of network: namespaces (needs Linux and root), switch, or auto for the best available",
		chaos.NetworkAuto, chaos.NetworkNamespaces, chaos.NetworkSwitch)
}
