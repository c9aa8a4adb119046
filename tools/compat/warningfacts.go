package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
)

// warningsPage has a table of all warnings, which a test of internal/warning keeps equal to the code.
const warningsPage = "docs/reference/warnings.md"

var warningRow = regexp.MustCompile("(?m)^\\| `([a-z0-9-]+)` \\| `(.+)` \\|")

// warningFacts records the id and the fixed words of each warning. Scripts test the id, and a node finds the id of a proxy's warning by its words.
func (v *version) warningFacts(all facts) error {
	page, err := os.ReadFile(filepath.Join(v.tree, warningsPage))
	if err != nil {
		return err
	}
	rows := warningRow.FindAllStringSubmatch(string(page), -1)
	if len(rows) == 0 {
		return fmt.Errorf("%s lists no warnings", warningsPage)
	}
	for _, row := range rows {
		all["warning "+row[1]] = row[2]
	}
	return nil
}
