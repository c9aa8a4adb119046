package main

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
)

// exception allows the differences that match a pattern.
type exception struct {
	release string // release is the name of the release that made the change.
	text    string
	pattern *regexp.Regexp
}

type exceptions []exception

// entryTitle matches the first line of an entry in exceptions.txt, which names the release that made the change.
var entryTitle = regexp.MustCompile(`^v\d+(\.\d+)+: \S`)

// unobserved takes the place of a pattern in an entry whose change no check observes.
const unobserved = "none"

// readExceptions returns the patterns in exceptions.txt, whose first lines describe its format.
func readExceptions(file string) (exceptions, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return parseExceptions(string(text))
}

func parseExceptions(text string) (exceptions, error) {
	var entries [][]string // Each has a title and its indented lines.
	for line := range strings.Lines(text) {
		trimmed := strings.TrimSpace(line)
		switch {
		case trimmed == "" || line[0] == '#':
		case entryTitle.MatchString(line):
			entries = append(entries, []string{trimmed})
		case len(entries) > 0 && (line[0] == '\t' || line[0] == ' '):
			entries[len(entries)-1] = append(entries[len(entries)-1], trimmed)
		default:
			return nil, fmt.Errorf("exceptions.txt: %q begins no entry: write the release first, as in \"v0.4: What has changed.\"", trimmed)
		}
	}
	var all exceptions
	for _, lines := range entries {
		release, _, _ := strings.Cut(lines[0], ":")
		some, err := parseEntry(release, lines[1:])
		if err != nil {
			return nil, fmt.Errorf("exceptions.txt: %q: %w", lines[0], err)
		}
		all = append(all, some...)
	}
	return all, nil
}

// parseEntry returns the patterns in the indented lines of an entry.
func parseEntry(release string, lines []string) (exceptions, error) {
	var all exceptions
	hasReason, hasCheck := false, false
	for _, line := range lines {
		pattern, isCheck := strings.CutPrefix(line, "check: ")
		if !isCheck {
			hasReason = true
			continue
		}
		hasCheck = true
		if pattern != unobserved {
			quoted := strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*")
			all = append(all, exception{release, pattern, regexp.MustCompile("^" + quoted + "$")})
		}
	}
	switch {
	case !hasReason:
		return nil, errors.New("it has no reason: write one into an indented line below")
	case !hasCheck:
		return nil, errors.New(`it does not say what make compat sees: add an indented line "check: PATTERN" or "check: none"`)
	}
	return all, nil
}

// without returns the exceptions that a release did not list yet. The others describe that release, so they excuse no difference from it.
func (all exceptions) without(released exceptions) exceptions {
	return slices.DeleteFunc(slices.Clone(all), func(e exception) bool {
		return slices.ContainsFunc(released, func(old exception) bool { return old.release == e.release && old.text == e.text })
	})
}

// apply returns the differences without an exception, and the exceptions that matched no difference.
func (all exceptions) apply(breaks []string) (left, unused []string) {
	used := make([]bool, len(all))
	for _, b := range breaks {
		excused := false
		for i, e := range all {
			if e.pattern.MatchString(b) {
				used[i], excused = true, true
			}
		}
		if !excused {
			left = append(left, b)
		}
	}
	for i, e := range all {
		if !used[i] {
			unused = append(unused, e.text)
		}
	}
	return left, unused
}
