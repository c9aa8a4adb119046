package verdict

import (
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/internal/warning"
)

// ListedMax bounds the problems that Findings lists.
const ListedMax = 50

// Verdict is a sentence about the whole cluster.
type Verdict struct {
	Level string `json:"level"` // Level is "good" or "warn", or empty while members have not answered.
	Text  string `json:"text"`
}

// Problem is a warning, and the members that report it or that it is about.
type Problem struct {
	Text    string   `json:"text"`
	Members []string `json:"members"`
}

// Answer is the part of a member's status that decides the verdict.
type Answer struct {
	Member   string
	IsReady  bool
	Reason   string
	Warnings []string
	// DiskUsedBytes and DiskFreeBytes are zero without a disk.
	DiskUsedBytes, DiskFreeBytes uint64
}

// Findings collects the problems of all members. A problem that several have counts once.
type Findings struct {
	Problems []Problem
	Unlisted int // Unlisted counts the problems beyond ListedMax.
	Awaited  int // Awaited counts the members that are missing, or may still answer.
}

// AddAnswer adds a member's warnings, and the states that have an alert but no warning.
func (f *Findings) AddAnswer(a Answer) {
	if !a.IsReady {
		f.Add(a.Member, "not ready: "+a.Reason)
	}
	if a.DiskFreeBytes < a.DiskUsedBytes {
		f.Add(a.Member, warning.DiskShort.With().Text)
	}
	for _, text := range a.Warnings {
		f.Add(a.Member, text)
	}
}

// AddSilent adds a member that is alive for gossip, but does not answer the node.
func (f *Findings) AddSilent(member string) {
	f.Add(member, "no answer to this node, so its figures are missing: check its process and the network to it")
}

// Add adds a problem of a member.
func (f *Findings) Add(member, text string) {
	i := slices.IndexFunc(f.Problems, func(p Problem) bool { return p.Text == text })
	switch {
	case i >= 0:
		f.Problems[i].Members = append(f.Problems[i].Members, member)
	case len(f.Problems) < ListedMax:
		f.Problems = append(f.Problems, Problem{text, []string{member}})
	default:
		f.Unlisted++
	}
}

// Verdict is good only if every member has answered, and none has a problem.
func (f *Findings) Verdict() Verdict {
	switch problems := len(f.Problems) + f.Unlisted; {
	case problems == 1:
		return Verdict{"warn", "1 problem needs attention"}
	case problems > 1:
		return Verdict{"warn", fmt.Sprintf("%d problems need attention", problems)}
	case f.Awaited == 1:
		return Verdict{"", "Waiting for 1 member"}
	case f.Awaited > 1:
		return Verdict{"", fmt.Sprintf("Waiting for %d members", f.Awaited)}
	}
	return Verdict{"good", "Everything is fine"}
}
