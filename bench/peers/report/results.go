package report

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// Results are what one run measured.
type Results struct {
	Began    time.Time `json:"began"`
	Seconds  float64   `json:"seconds"`
	Machine  string    `json:"machine"`
	Plan     string    `json:"plan"`
	Versions []string  `json:"versions"`
	// Settings lists the differences from the products' defaults.
	Settings []string `json:"settings"`
	// Skipped are products that are not installed, with the command that installs them.
	Skipped []string `json:"skipped,omitempty"`
	Notes   []string `json:"notes,omitempty"`
	// Modes holds the medians over the rounds, by mode and workload.
	Modes map[string]map[string]Figures `json:"modes"`
	// Rounds holds the figures of each round.
	Rounds map[string]map[string][]Figures `json:"rounds"`
}

// Add keeps one round's figures of a workload in a mode.
func (r *Results) Add(mode, workload string, f Figures) {
	if r.Modes == nil {
		r.Modes, r.Rounds = map[string]map[string]Figures{}, map[string]map[string][]Figures{}
	}
	if r.Modes[mode] == nil {
		r.Modes[mode], r.Rounds[mode] = map[string]Figures{}, map[string][]Figures{}
	}
	r.Rounds[mode][workload] = append(r.Rounds[mode][workload], f)
	r.Modes[mode][workload] = median(r.Rounds[mode][workload])
}

// Get returns one figure; ok is false if it was not measured.
func (r *Results) Get(mode, workload, figure string) (value float64, ok bool) {
	value, ok = r.Modes[mode][workload][figure]
	return value, ok
}

// earlierPlan separates the plans of merged runs.
const earlierPlan = "; parts measured before that with "

// Merge adds the figures that another run measured and this one did not, by mode and workload. If this run has no figures, it takes the
// other's description too.
func (r *Results) Merge(older Results) {
	for mode, workloads := range older.Rounds {
		for workload, rounds := range workloads {
			if _, measured := r.Modes[mode][workload]; measured {
				continue
			}
			for _, f := range rounds {
				r.Add(mode, workload, f)
			}
		}
	}
	r.Seconds += older.Seconds
	for plan := range strings.SplitSeq(older.Plan, earlierPlan) {
		if !slices.Contains(strings.Split(r.Plan, earlierPlan), plan) {
			r.Plan += earlierPlan + plan
		}
	}
	r.Versions, r.Settings, r.Notes = union(r.Versions, older.Versions), union(r.Settings, older.Settings), union(r.Notes, older.Notes)
}

// union appends the lines that list lacks.
func union(list, more []string) []string {
	for _, line := range more {
		if !slices.Contains(list, line) {
			list = append(list, line)
		}
	}
	return list
}

// JSON writes the results as JSON.
func (r *Results) JSON(w io.Writer) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(r)
}

// Read parses the output of JSON.
func Read(document []byte) (r Results, err error) {
	if err = json.Unmarshal(document, &r); err != nil {
		err = fmt.Errorf("not a results file: %w: name a file that -out wrote", err)
	}
	return r, err
}

// Label is the name of a mode or workload, with a description.
type Label struct{ Name, Text string }

// Print writes a table for each workload, and the targets.
func (r *Results) Print(w io.Writer, modes, workloads []Label) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	for _, table := range r.tables(modes, workloads) {
		fmt.Fprintf(t, "\n%s: %s\n", table.Name, table.Text)
		for _, row := range append([][]string{table.heads}, table.lines...) {
			fmt.Fprintln(t, strings.Join(row, "\t")+"\t")
		}
	}
	fmt.Fprintln(t)
	for _, v := range r.Judge() {
		if v.Verdict == Absent {
			continue
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t\n", v.Target.Name, v.Measured(), v.Target.Asked(), v.Verdict)
	}
	for _, note := range slices.Concat(r.settings(), r.Skipped, r.Notes) {
		fmt.Fprintln(t, note)
	}
	return t.Flush()
}

// settings says what differs from the defaults.
func (r *Results) settings() []string {
	if len(r.Settings) == 0 {
		return []string{"Settings that differ from the defaults: none."}
	}
	var lines []string
	for _, s := range r.Settings {
		lines = append(lines, "Differs from the defaults: "+s+".")
	}
	return lines
}

// table holds the figures of one workload.
type table struct {
	Label
	heads []string
	lines [][]string
}

// tables returns all tables that have figures: first the fixed rates, then each workload, then the comparison with the release.
func (r *Results) tables(modes, workloads []Label) (all []table) {
	var due []row
	for _, rate := range DueRates {
		for _, row := range r.rows(modes, Due(rate)) {
			row.mode.Name = Due(rate) + ", " + row.mode.Name
			due = append(due, row)
		}
	}
	all = append(all, newTable(Label{"fixed rates", "one change to a session of 256 bytes, open-loop at a fixed rate"}, due))
	for _, w := range workloads {
		all = append(all, newTable(w, r.rows(modes, w.Name)))
	}
	all = append(all, r.releaseTable(modes, workloads))
	return slices.DeleteFunc(all, func(t table) bool { return len(t.lines) == 0 })
}

// row is one mode's figures of a workload.
type row struct {
	mode    Label
	figures Figures
}

func (r *Results) rows(modes []Label, workload string) (rows []row) {
	for _, m := range modes {
		if f, ok := r.Modes[m.Name][workload]; ok {
			rows = append(rows, row{m, f})
		}
	}
	return rows
}
