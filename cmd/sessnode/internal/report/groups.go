package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/internal/text/exactjson"
	"github.com/sessnode/sessnode/internal/warning"
	"github.com/sessnode/sessnode/node"
)

// WithClusterGroups returns a node's status with the backlogs of all members in place of its own, and with their warnings. A warning names
// the members whose status is missing.
func WithClusterGroups(document []byte, members []node.Status) ([]byte, error) {
	var s node.Status
	if err := exactjson.UnmarshalWire(document, &s); err != nil {
		return nil, fmt.Errorf("status: the node's answer: %w", err)
	}
	if len(s.Groups) == 0 || len(s.Members) <= 1 {
		return document, nil
	}
	warnings := WarningsOf(s)
	answered := map[string]bool{s.Node: true}
	for _, other := range members {
		if !answered[other.Node] {
			answered[other.Node] = true
			for _, g := range other.Groups {
				s.Groups = addGroup(s.Groups, g)
				warnings = union(warnings, warning.ParseAll(g.Warnings))
			}
		}
	}
	var silent []string
	for _, m := range s.Members {
		if !answered[m.Name] {
			silent = append(silent, m.Name)
		}
	}
	if len(silent) > 0 {
		warnings = append(warnings, warning.BacklogsIncomplete.With(strings.Join(silent, ", ")))
	}
	return withFields(document, map[string]any{
		"groups":      s.Groups,
		"warnings":    append([]string{}, warning.Texts(warnings)...),
		"warning_ids": append([]string{}, warning.IDs(warnings)...),
	})
}

// withFields replaces some fields of a status, and keeps all others, even those of a later release.
func withFields(document []byte, replaced map[string]any) ([]byte, error) {
	var raw map[string]json.RawMessage
	if err := exactjson.UnmarshalWire(document, &raw); err != nil {
		return nil, fmt.Errorf("status: the node's answer: %w", err)
	}
	fields := map[string]any{}
	for name, value := range raw {
		fields[name] = value
	}
	maps.Copy(fields, replaced)
	return exactjson.MarshalWire(fields)
}

// addGroup adds a member's part of a backlog to sums, which are ordered by application and group.
func addGroup(sums []node.GroupStatus, part node.GroupStatus) []node.GroupStatus {
	i, found := slices.BinarySearchFunc(sums, part, func(a, b node.GroupStatus) int {
		return cmp.Or(cmp.Compare(a.App, b.App), cmp.Compare(a.Group, b.Group))
	})
	if !found {
		return slices.Insert(sums, i, part)
	}
	sum := &sums[i]
	sum.Events, sum.Bytes, sum.AgeSeconds = sum.Events+part.Events, sum.Bytes+part.Bytes, max(sum.AgeSeconds, part.AgeSeconds)
	sum.Dropped, sum.ContentsDropped = sum.Dropped+part.Dropped, sum.ContentsDropped+part.ContentsDropped
	sum.Warnings = union(sum.Warnings, part.Warnings)
	return sums
}

func union[T comparable](all, more []T) []T {
	for _, item := range more {
		if !slices.Contains(all, item) {
			all = append(all, item)
		}
	}
	return all
}

// printGroups prints the backlogs of the consumer groups, if there are any.
func printGroups(w io.Writer, groups []node.GroupStatus) error {
	if len(groups) == 0 {
		return nil
	}
	t := display.NewTable(w)
	t.Section("GROUP", "APPLICATION", "WAITING", "BYTES", "OLDEST", "DROPPED", "WITHOUT CONTENTS")
	for _, g := range groups {
		age := "-"
		if g.Events > 0 {
			age = (time.Duration(g.AgeSeconds) * time.Second).String()
		}
		t.Row(g.Group, g.App, g.Events, g.Bytes, age, g.Dropped, g.ContentsDropped)
	}
	return t.Flush()
}
