package page

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/sessnode/sessnode/bench"
	"github.com/sessnode/sessnode/bench/peers/report"
)

// The names of the parts. Each has a results file and a table on the page.
const (
	Pages    = "pages"
	Failover = "failover"
	Site     = "site"
	Requests = "requests"
	Memory   = "memory"
	Disks    = "disks"
	Blackout = "blackout"
	Limit    = "limit"
	Scripts  = "scripts"
	Tomcat   = "tomcat"
)

// Part holds the results of either a comparison or a scenario.
type Part struct {
	Commit     string         `json:"commit"` // Commit is empty after a trial, whose results are never published.
	Machine    string         `json:"machine"`
	Comparison report.Results `json:"comparison,omitzero"`
	Scenario   bench.Result   `json:"scenario,omitzero"`
}

// Save writes the part's results file.
func (p Part) Save(dir, name string) error {
	document, err := json.MarshalIndent(p, "", "  ")
	if err = errors.Join(err, os.MkdirAll(dir, 0o777)); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, name+".json"), document, 0o666)
}

// readParts returns the parts that were measured, by name. There is at least one, and all have the same commit and machine.
func readParts(dir string) (map[string]Part, error) {
	parts := map[string]Part{}
	for _, t := range tables {
		file := filepath.Join(dir, t.part+".json")
		document, err := os.ReadFile(file)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		var p Part
		if err == nil {
			err = json.Unmarshal(document, &p)
		}
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", file, err)
		}
		if p.Commit == "" {
			return nil, fmt.Errorf("%s is from a trial: measure again without -quick", file)
		}
		for name, other := range parts {
			if p.Commit != other.Commit || p.Machine != other.Machine {
				return nil, fmt.Errorf("%s is from commit %s (%s), but %s.json is from commit %s (%s): measure the older parts again",
					file, p.Commit, p.Machine, name, other.Commit, other.Machine)
			}
		}
		parts[t.part] = p
	}
	if len(parts) == 0 {
		return nil, fmt.Errorf("%s has no results: run make figures", dir)
	}
	return parts, nil
}
