package settings

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/cli"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/serve"
	"github.com/sessnode/sessnode/node"
)

// Check lists every mistake in a file: syntax errors, invalid values, and settings that contradict each other. hasKey says that the node
// gets a key although the file may name none.
func Check(file string, hasKey bool) ([]Mistake, error) {
	flags := cli.NewFlags("serve")
	new(serve.Options).Define(flags)
	entries, mistakes, err := readSettings(file, flags)
	if err != nil {
		return nil, err
	}
	var usable []Entry
	for _, e := range entries {
		if err := flagvalue.Set(flags, e.Name, e.Value); err != nil && !e.bad {
			mistakes = append(mistakes, badValue(e, flags, err))
			e.bad = true
		}
		usable = append(usable, replacement(e)...)
	}
	mistakes = append(mistakes, contradictions(usable, hasKey)...)
	slices.SortStableFunc(mistakes, func(a, b Mistake) int { return cmp.Compare(a.Line, b.Line) })
	return mistakes, nil
}

// replacement returns what stands in for a setting while the others are checked: the setting itself, or nothing if it
// is invalid. A list of members and a key are replaced by valid ones, because other settings depend on them.
func replacement(e Entry) []Entry {
	switch {
	case !e.bad:
		return []Entry{e}
	case e.Name == "join":
		return []Entry{{Name: e.Name, Value: node.ListenDefault, Line: e.Line}}
	case e.Name == "key-file":
		return []Entry{{Name: e.Name, Value: "cluster.key", Line: e.Line}}
	}
	return nil
}

// contradictions lists the settings that serve would reject although each is valid by itself. Validation reports one error
// at a time, so the settings that cause it are found and removed until no error is left.
func contradictions(entries []Entry, hasKey bool) (found []Mistake) {
	for {
		refused := startError(entries, hasKey)
		if refused == nil {
			return found
		}
		at := causesOf(entries, hasKey, refused)
		if len(at) == 0 {
			return append(found, Mistake{0, "together", remedyOf(refused)}) // unreachable: serve starts without any setting
		}
		var rest []Entry
		for _, e := range entries {
			if slices.Contains(at, e) {
				found = append(found, Mistake{e.Line, fmt.Sprintf("%s = %q", e.Name, e.Value), remedyOf(refused)})
				e.bad = true
			}
			rest = append(rest, replacement(e)...)
		}
		entries = rest
	}
}

// causesOf returns a minimal set of settings that together cause the given error.
func causesOf(entries []Entry, hasKey bool, refused error) []Entry {
	for i := 0; i < len(entries); {
		rest := slices.Delete(slices.Clone(entries), i, i+1)
		if err := startError(rest, hasKey); err != nil && err.Error() == refused.Error() {
			entries, i = rest, 0 // without it, another one may be unnecessary too
		} else {
			i++
		}
	}
	return entries
}

// startError returns the error with which serve would fail to start, as far as it can be found without opening files or
// sockets.
func startError(entries []Entry, hasKey bool) error {
	flags := cli.NewFlags("serve")
	var s serve.Options
	s.Define(flags)
	for _, e := range entries {
		if err := flagvalue.Set(flags, e.Name, e.Value); err != nil {
			return err
		}
	}
	conf, err := s.ConfigFromFlags()
	if err != nil {
		return err
	}
	return serve.CheckKey(conf, s.KeyFile != "" || hasKey)
}

// remedyOf returns the text of an error without the prefix that all configuration errors share.
func remedyOf(refused error) string {
	return strings.TrimPrefix(display.ErrorLine(refused), node.ErrConfig.Error()+": ")
}
