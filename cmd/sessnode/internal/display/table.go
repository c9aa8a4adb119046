package display

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/sessnode/sessnode/internal/text/exactjson"
)

// Print prints the result of a command as JSON, or else with printText.
func Print[T any](w io.Writer, result T, asJSON bool, printText func(io.Writer, T) error) error {
	if asJSON {
		return PrintJSON(w, result)
	}
	return printText(w, result)
}

// PrintJSON prints a value as indented JSON, in which all strings keep their bytes; see package exactjson.
func PrintJSON(w io.Writer, v any) error {
	document, err := exactjson.Marshal(v)
	if err != nil {
		return err
	}
	var text bytes.Buffer
	if err := json.Indent(&text, append(document, '\n'), "", "  "); err != nil {
		return err
	}
	_, err = text.WriteTo(w)
	return err
}

// Table prints aligned columns. It quotes cells with control characters, since they may hold text from users of the cluster.
type Table struct{ w *tabwriter.Writer }

// NewTable returns an empty table; flush prints it.
func NewTable(w io.Writer) Table { return Table{tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)} }

// Row adds a row.
func (t Table) Row(cells ...any) {
	texts := make([]string, len(cells))
	for i, cell := range cells {
		texts[i] = Quote(fmt.Sprint(cell))
	}
	fmt.Fprintln(t.w, strings.Join(texts, "\t"))
}

// Section adds an empty line and a row of titles. The columns below it are aligned independently of those above.
func (t Table) Section(titles ...any) {
	t.Row()
	t.Row(titles...)
}

// Note adds an empty line and a line of text, which the caller has escaped.
func (t Table) Note(format string, args ...any) { fmt.Fprintf(t.w, "\n"+format+"\n", args...) }

// Flush prints the rows.
func (t Table) Flush() error { return t.w.Flush() }
