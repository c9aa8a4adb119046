package rules

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/internal/warning"
)

func expressWith(t *testing.T, text string) *Set {
	t.Helper()
	set, err := Parse(text)
	if err == nil {
		set, err = set.WithLibraries("express")
	}
	if err != nil {
		t.Fatal(err)
	}
	return &set
}

func warningsOfMerging(set *Set) []warning.Warning {
	return slices.Concat(set.MergeWarnings(), set.MergeNameWarnings(), set.MergeRisks())
}

func TestProposedMergeRuleNamesEntriesAndEndsTheWarning(t *testing.T) {
	proposal := regexp.MustCompile(`(?:as in|such as|write) (\S+)`)
	for text, wantNames := range map[string][]string{
		"merge:lang=shop:*":   {"lang"},
		"stamps=shop:*":       nil,
		"merge=shop:*":        {"theme"},
		"merge:*=shop:*":      {"theme"},
		"merge=*":             {"theme", "draft_*"},
		"merge:ui.theme":      {"ui.theme"},
		`merge:a\.b.*=sess:*`: {"a.b.*"},
	} {
		got := warningsOfMerging(expressWith(t, text))
		if len(got) != 1 {
			t.Fatalf("%s: got %q, want one warning", text, got)
		}
		mended := expressWith(t, strings.Trim(proposal.FindStringSubmatch(got[0].Text)[1], "',"))
		merging := mended.MergingOf("sess:" + strings.Repeat("a", 32))
		if left := warningsOfMerging(mended); len(left) > 0 || !merging.HasRest || !slices.Equal(merging.Named, wantNames) {
			t.Errorf("%s: the remedy of %q gives %+v and the warnings %q", text, got, merging, left)
		}
	}
}
