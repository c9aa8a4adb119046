package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/internal/cluster/verdict"
	"github.com/sessnode/sessnode/node"
)

// PrintVerdict prints the verdict on the whole cluster, and the problems that the node's own warnings leave out. members has the status
// of each member that has answered the command.
func PrintVerdict(w io.Writer, own node.Status, members []node.Status) {
	found := findingsOf(own, members)
	fmt.Fprintf(w, "%s.\n", found.Verdict().Text)
	for _, p := range found.Problems {
		if !slices.Contains(own.Warnings, p.Text) {
			fmt.Fprintf(w, "  %s: %s\n", display.Escape(strings.Join(p.Members, ", ")), display.Escape(p.Text))
		}
	}
	if len(own.Warnings) > 0 {
		fmt.Fprintf(w, "  %s: see %s at the end\n", display.Escape(own.Node), display.Count(len(own.Warnings), "warning"))
	}
	if found.Unlisted > 0 {
		fmt.Fprintln(w, "  'sessnode members' lists the rest")
	}
}

func findingsOf(own node.Status, members []node.Status) verdict.Findings {
	found := verdict.Findings{Awaited: len(own.Missing)}
	found.AddAnswer(answerOf(own))
	for _, m := range own.Members {
		i := slices.IndexFunc(members, func(s node.Status) bool { return s.Node == m.Name })
		switch hasAnswered := i >= 0; {
		case m.Name == own.Node:
		case hasAnswered:
			found.AddAnswer(answerOf(members[i]))
			if members[i].Ready && !m.Connected { // A member that is not ready has given its own reason.
				found.Add(m.Name, "it runs, but "+own.Node+" has no connection to it")
			}
		case m.Connected:
			found.Add(m.Name, "no answer to this command, although "+own.Node+" is connected to it: if it still runs, run the command on its machine")
		default:
			found.AddSilent(m.Name)
		}
	}
	return found
}

func answerOf(s node.Status) verdict.Answer {
	a := verdict.Answer{Member: s.Node, IsReady: s.Ready, Reason: s.Reason, Warnings: s.Warnings}
	if s.Store != nil {
		a.DiskUsedBytes, a.DiskFreeBytes = s.Store.UsedBytes, s.Store.FreeBytes
	}
	return a
}
