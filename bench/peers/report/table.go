package report

import (
	"math"
	"slices"
	"strconv"
)

// column is a figure with its heading and format.
type column struct {
	figure string
	head   string
	format func(float64) string
}

// columns are those that tables show, if there is such a figure.
var columns = []column{
	{Sessions, "sessions", whole},
	{Rate, "requests/s", whole},
	{P50, "p50", duration},
	{P99, "p99", duration},
	{P999, "p999", duration},
	{ServersCPU, "servers, ms/s", tenths},
	{ClientsCPU, "clients, ms/s", tenths},
	{CPU, "CPU µs", tenths},
	{Bytes, "bytes", whole},
	{ServerCPU, "servers' CPU µs", tenths},
	{ServerBytes, "bytes between servers", whole},
	{JIT, "JIT %", whole},
	{Left, "processors left", tenths},
	{Allocs, "allocations", tenths},
	{LiveBytes, "live bytes", whole},
	{ResidentBytes, "resident bytes", whole},
	{PauseP50, "GC pause p50", duration},
	{PauseP99, "GC pause p99", duration},
	{Median, "median", duration},
	{Worst, "worst", duration},
	{Times, "times", whole},
	{AllToAll, "all to all, CPU µs (computed)", tenths},
	{Failed, "failed", whole},
	{Wrong, "wrong", whole},
	{Short, "too few copies", whole},
}

// shown returns the columns for which some row has a figure. Error counts appear only if they are not zero, except for session
// managers, where they are a result.
func shown(rows []row) []column {
	return slices.DeleteFunc(slices.Clone(columns), func(c column) bool {
		return !slices.ContainsFunc(rows, func(r row) bool {
			value, ok := r.figures[c.figure]
			_, manager := r.figures[JIT]
			return ok && (value != 0 || manager || !isFault(c.figure))
		})
	})
}

// whole formats a number with thousands separators.
func whole(v float64) string {
	text := strconv.FormatFloat(math.Abs(v), 'f', 0, 64)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	if v <= -0.5 {
		text = "-" + text
	}
	return text
}

func tenths(v float64) string { return strconv.FormatFloat(v, 'f', 1, 64) }

// duration formats microseconds with a suitable unit.
func duration(micros float64) string {
	switch {
	case micros < 10:
		return strconv.FormatFloat(micros, 'f', 2, 64) + " µs"
	case micros < 1000:
		return strconv.FormatFloat(micros, 'f', 0, 64) + " µs"
	case micros < 1e6:
		return strconv.FormatFloat(micros/1000, 'f', 2, 64) + " ms"
	}
	return strconv.FormatFloat(micros/1e6, 'f', 2, 64) + " s"
}

// newTable formats rows, each under the name of its mode. A figure that a row lacks is a dash.
func newTable(l Label, rows []row) table {
	t, columns := table{Label: l, heads: []string{""}}, shown(rows)
	for _, c := range columns {
		t.heads = append(t.heads, c.head)
	}
	for _, r := range rows {
		line := []string{r.mode.Name}
		for _, c := range columns {
			text := "–"
			if value, ok := r.figures[c.figure]; ok {
				text = c.format(value)
			}
			line = append(line, text)
		}
		t.lines = append(t.lines, line)
	}
	return t
}
