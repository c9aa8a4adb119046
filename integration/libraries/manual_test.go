package libraries_test

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/sessnode/sessnode/internal/redis/libraries"
)

const manualPage = "../../docs/reference/libraries.md"

// The generated tables of the page begin with these lines.
const (
	resultsHeader = "| Setup | Name | On Redis | On sessnode | Maximum age | What the application must add |\n|---|---|---|---|---|---|\n"
	rowsHeader    = "| Name | Default prefix | Where the application changes it | Path of the user | How to use `GETEX` |\n|---|---|---|---|---|\n"
	mergingHeader = "| Setup | Name | Rules to merge `cart` | Changes kept on Redis | Changes kept with merging | Races lost on Redis | " +
		"Races lost with merging |\n|---|---|---|---|---|---|---|\n"
	obstaclesHeader = "| Name | Why its sessions are not merged |\n|---|---|\n"
)

// These are the columns of the results.
const (
	redisColumn = 2 + iota
	sessnodeColumn
	ageColumn
	adviceColumn
)

// TestManualListsTheLibraries needs no library. Only TestLibraries can check the results in the manual.
func TestManualListsTheLibraries(t *testing.T) {
	var want []string
	for _, l := range libraries.All {
		want = append(want, tableRow(code(l.Name), cmp.Or(code(l.Prefix), "none"), l.PrefixSetting, code(l.User), l.GetEx))
	}
	checkTable(t, rowsHeader, func([]string) []string { return want })
	checkTable(t, obstaclesHeader, func([]string) []string { return obstacleRows() })
	checkTable(t, resultsHeader, func(rows []string) []string {
		for _, row := range rows {
			cells := cellsOf(row)
			if isWhole := len(cells) == adviceColumn+1 && !slices.Contains(cells[:adviceColumn], ""); !isWhole && !*update {
				t.Errorf("the manual lacks a result for %s: run make libraries-test ARGS=-update", cells[0])
			}
		}
		return withResult(t, applications, rows, nil, "")
	})
	checkTable(t, mergingHeader, func(rows []string) []string { return withResult(t, mergingApplications(), rows, nil, "") })
}

func obstacleRows() (rows []string) {
	for i := range libraries.All {
		l := &libraries.All[i]
		_, obstacle := libraries.Use{Library: l, Prefix: l.Prefix}.MergedSessions()
		if reason := cmp.Or(obstacle, l.Merging.ExcludedReason); reason != "" {
			rows = append(rows, tableRow(code(l.Name), strings.ToUpper(reason[:1])+reason[1:]+"."))
		}
	}
	return rows
}

func mergingApplications() []*application {
	return slices.DeleteFunc(slices.Clone(applications), func(a *application) bool { return !a.hasMergeRaces() })
}

func checkManualOfMerging(t *testing.T, a *application, onRedis, merging *mergeResults) {
	t.Helper()
	lost := func(r *mergeResults) string { return cmp.Or(strings.Join(r.lost, ", "), "none") }
	row := tableRow(a.title, code(a.library), code(a.withUserRule("merge:cart")),
		strconv.Itoa(onRedis.kept), strconv.Itoa(merging.kept), lost(onRedis), lost(merging))
	checkTable(t, mergingHeader, func(rows []string) []string { return withResult(t, mergingApplications(), rows, a, row) })
}

func checkManual(t *testing.T, a *application, r results) {
	t.Helper()
	advice := ""
	if line := a.row().DeletingLogout; line != "" {
		advice = code(line) + " at the logout"
	}
	if gap := a.row().Gap; gap != "" {
		advice = "Nothing helps: " + gap + "."
	}
	onRedis := verdict(r.onRedis)
	if a.breaksOnRedis {
		onRedis = "status 500 with the old cookie"
	}
	checkResults(t, a, map[int]string{redisColumn: onRedis, sessnodeColumn: verdict(r.onSessnode), adviceColumn: advice})
}

// checkResults checks some columns of an application's results, so that a subtest can run without the others.
func checkResults(t *testing.T, a *application, results map[int]string) {
	t.Helper()
	checkTable(t, resultsHeader, func(rows []string) []string {
		cells := make([]string, adviceColumn+1)
		if i := slices.IndexFunc(rows, a.hasRow); i >= 0 {
			copy(cells, cellsOf(rows[i]))
		}
		cells[0], cells[1] = a.title, code(a.library)
		for column, text := range results {
			cells[column] = text
		}
		return withResult(t, applications, rows, a, tableRow(cells...))
	})
}

// hasRow reports whether a row of a table has the application's results.
func (a *application) hasRow(row string) bool {
	return strings.HasPrefix(row, "| "+a.title+" | "+code(a.library)+" |")
}

// cellsOf is the inverse of tableRow.
func cellsOf(row string) []string {
	return strings.Split(strings.TrimSuffix(strings.TrimPrefix(row, "| "), " |\n"), " | ")
}

// verdict describes the races with a logout that deletes the session.
func verdict(undone map[race]bool) string {
	switch {
	case undone[alone]:
		return "undone"
	case undone[withTab]:
		return "undone only with a tab"
	}
	return "holds"
}

// withResult returns the rows of results in the order of the applications, with a new row for one of them. changed may be nil.
func withResult(t *testing.T, listed []*application, rows []string, changed *application, row string) (all []string) {
	for _, a := range listed {
		i := slices.IndexFunc(rows, a.hasRow)
		switch {
		case a == changed:
			all = append(all, row)
		case i >= 0:
			all = append(all, rows[i])
		case changed == nil && !*update:
			t.Errorf("the manual has no result for %s: run make libraries-test ONLY=%[1]s ARGS=-update", a.name)
		}
	}
	return all
}

// manualMu guards manualPage, which setups that run side by side read and update.
var manualMu sync.Mutex

// checkTable compares the rows after a header in the manual with what change makes of them. With -update it replaces them.
func checkTable(t *testing.T, header string, change func(rows []string) []string) {
	t.Helper()
	manualMu.Lock()
	defer manualMu.Unlock()
	page, err := os.ReadFile(manualPage)
	if err != nil {
		t.Fatal(err)
	}
	before, after, ok := strings.Cut(string(page), header)
	if !ok {
		t.Fatalf("%s has no table that begins with\n%s", manualPage, header)
	}
	lines := strings.SplitAfter(after, "\n")
	count := slices.IndexFunc(lines, func(line string) bool { return !strings.HasPrefix(line, "|") })
	got := lines[:count]
	want := change(got)
	switch {
	case slices.Equal(got, want):
	case *update:
		text := before + header + strings.Join(slices.Concat(want, lines[count:]), "")
		if err := os.WriteFile(manualPage, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s has\n%swant\n%sTo write that, run make libraries-test ARGS=-update", manualPage, strings.Join(got, ""), strings.Join(want, ""))
	}
}

func tableRow(cells ...string) string { return fmt.Sprintf("| %s |\n", strings.Join(cells, " | ")) }

// code returns a text as Markdown code, or "" for "".
func code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}
