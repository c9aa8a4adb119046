package cli

import (
	"errors"
	"flag"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
)

// An empty value usually comes from an unset shell variable, and is refused. These commands and flags were released without that check,
// and scripts may rely on it, so the lists never grow.
var (
	commandsWithEmptyValues = strings.Fields(`serve config demo status drain forget conflicts members slots top probe get destroy export import
		ring bench chaos keygen shop`)
	flagsWithEmptyValues = strings.Fields(`accept-key-files admin admin-token-file advertise app archive binary bind clock dir disc from
		from-key-file from-password-file join keep key-file lab leave match member name network node o out redis redis-tls-cert redis-tls-key
		schedule serve split state state-dir tls-ca tls-cert tls-key zone`)
)

func mayBeEmpty(command, flag string) bool {
	if flag == "config" { // other commands got it later
		return command == "serve" || command == "config"
	}
	return slices.Contains(commandsWithEmptyValues, command) && slices.Contains(flagsWithEmptyValues, flag)
}

// typedValue stands in for a flag's value during parsing, and normalizes what is set.
type typedValue struct {
	flag       flag.Flag // with the real value
	mayBeEmpty bool
	warnings   io.Writer
	isGiven    bool
}

// Set implements flag.Value.
func (v *typedValue) Set(text string) error {
	switch isEmpty := strings.TrimSpace(text) == ""; {
	case isEmpty && !v.mayBeEmpty:
		return errors.New("it is empty, perhaps from an unset variable: give a value, or leave the flag out")
	case isEmpty && v.isGiven && flagvalue.IsList(&v.flag): // An unset variable adds nothing. Only the word none clears a list.
		return nil
	}
	v.isGiven = true
	text, err := flagvalue.Normalize(&v.flag, text)
	if err != nil {
		return err
	}
	flagvalue.WarnOfMonths(v.warnings, &v.flag, text)
	return v.flag.Value.Set(text)
}

// String implements flag.Value.
func (v *typedValue) String() string { return v.flag.Value.String() }

// IsBoolFlag tells package flag whether the flag needs a value.
func (v *typedValue) IsBoolFlag() bool { return flagvalue.IsToggle(&v.flag) }

// parseTyped is c.Parse for values as people type them, on the command line and in the environment. name is the command's full name.
func parseTyped(c *ffcli.Command, name string, args []string) error {
	command, _, _ := strings.Cut(strings.TrimPrefix(name, "sessnode "), " ")
	warnings := c.FlagSet.Output()
	c.FlagSet.SetOutput(io.Discard) // The caller prints the errors and the help.
	defer func() {
		c.FlagSet.SetOutput(warnings)
		c.FlagSet.Usage = func() {}
	}()
	c.FlagSet.VisitAll(func(f *flag.Flag) {
		f.Value = &typedValue{flag: *f, mayBeEmpty: mayBeEmpty(command, f.Name), warnings: warnings}
	})
	defer c.FlagSet.VisitAll(func(f *flag.Flag) { f.Value = f.Value.(*typedValue).flag.Value })
	if at := slices.Index(args, "--"); at >= 0 && takesPath(c) {
		for i := at + 1; i < len(args); i++ {
			var err error
			if args[i], err = flagvalue.ExpandHome(args[i]); err != nil {
				return err
			}
		}
	}
	return c.Parse(args)
}

var (
	optionalPart = regexp.MustCompile(`\[[^]]*]`)
	pathArgument = regexp.MustCompile(`\b(FILE|DIR)\b`)
)

// takesPath reports whether a command has a file or directory among its arguments.
func takesPath(c *ffcli.Command) bool {
	return pathArgument.MatchString(optionalPart.ReplaceAllString(c.ShortUsage, ""))
}
