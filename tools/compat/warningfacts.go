package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
)

const (
	// warningsList has a row for each warning, and a test of internal/warning keeps it equal to the code.
	warningsList = "internal/warning/testdata/warnings.txt"
	// warningsPage has those rows in v0.6.
	warningsPage = "docs/reference/warnings.md"
)

var warningRow = regexp.MustCompile("(?m)^\\| `([a-z0-9-]+)` \\| `(.+)` \\|")

// warningFacts records the id and the fixed words of each warning. Scripts test the id, and a node finds the id of a proxy's warning by its words.
func (v *version) warningFacts(all facts) error {
	page, err := os.ReadFile(filepath.Join(v.tree, warningsList))
	if errors.Is(err, os.ErrNotExist) {
		page, err = os.ReadFile(filepath.Join(v.tree, warningsPage))
	}
	if err != nil {
		return err
	}
	rows := warningRow.FindAllStringSubmatch(string(page), -1)
	if len(rows) == 0 {
		return fmt.Errorf("neither %s nor %s lists warnings", warningsList, warningsPage)
	}
	for _, row := range rows {
		all["warning "+row[1]] = row[2]
	}
	return nil
}
