package main

import (
	"flag"
	"os/exec"
	"strings"
	"testing"

	"github.com/peterbourgon/ff/v3/ffcli"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/internal/harness/testenv"
)

// The manual page has every command with each of its flags, and man(1) shows the text as the help has it.
func TestManual(t *testing.T) {
	root := rootCommand(new(display.Streams))
	page := manual(root)
	var look func(all []*ffcli.Command)
	look = func(all []*ffcli.Command) {
		for _, c := range all {
			_, section, found := strings.Cut(page, "\n.SS "+escapedRoff(c.ShortUsage)+"\n")
			section, _, _ = strings.Cut(section, "\n.S") // up to the next section
			if !found {
				t.Errorf("no section on %s", c.ShortUsage)
			}
			c.FlagSet.VisitAll(func(f *flag.Flag) {
				if !strings.Contains(section, "\n.TP\n\\fB"+escapedRoff("-"+f.Name)+"\\fR") {
					t.Errorf("%s: no flag -%s", c.ShortUsage, f.Name)
				}
			})
			look(c.Subcommands)
		}
	}
	look(root.Subcommands)
	testenv.Program(t, "groff", "groff-base")
	var complaints strings.Builder
	groff := exec.Command("groff", "-man", "-ww", "-Kutf8", "-Tutf8", "-P-cbou")
	groff.Stdin, groff.Stderr = strings.NewReader(page+".PP\n"+escapedRoff(".first \\n 'a-b'\n'second")+"\n"), &complaints
	shown, err := groff.Output()
	if err != nil || complaints.Len() > 0 {
		t.Errorf("groff: %v\n%s", err, &complaints)
	}
	for _, want := range []string{"sessnode serve [-join ADDRESS", ".first \\n 'a-b' 'second", "-drain-deadline TIME\n"} {
		if !strings.Contains(string(shown), want) {
			t.Errorf("man does not show %q", want)
		}
	}
}
