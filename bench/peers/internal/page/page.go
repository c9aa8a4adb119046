package page

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/bench/peers/report"
)

// The generated files, relative to the repository's root.
const (
	pageFile  = "docs/reference/performance.md"
	chartFile = "docs/images/" + report.SiteChart
)

const notMeasured = "This part has not been measured.\n"

// Write generates the page in the repository at root from the results in dir. If a part is missing or incomplete, the page says so in
// place of its table, and Write returns an error after it has written the others.
func Write(root, dir string) error {
	parts, err := readParts(dir)
	if err != nil {
		return err
	}
	old, err := os.ReadFile(filepath.Join(root, pageFile))
	if err != nil {
		return err
	}
	text, err := replace(string(old), "run", describeRun(parts))
	if err != nil {
		return err
	}
	var errs []error
	for _, t := range tables {
		s := sheet{Part: parts[t.part]}
		t.write(&s)
		block := s.text.String()
		if len(s.missing) > 0 {
			block = notMeasured
			errs = append(errs, fmt.Errorf("the results lack %q: run make figures PARTS=%s", s.missing[0], t.part))
		}
		if text, err = replace(text, t.part, block); err != nil {
			return err
		}
	}
	errs = append(errs, os.WriteFile(filepath.Join(root, pageFile), []byte(text), 0o666), drawChart(root, parts[Site].Comparison))
	return errors.Join(errs...)
}

// replace puts a block between the markers of that name.
func replace(text, name, block string) (string, error) {
	begin, end := "<!-- begin generated: "+name+" -->", "<!-- end generated: "+name+" -->"
	before, rest, _ := strings.Cut(text, begin)
	_, after, ok := strings.Cut(rest, end)
	if !ok {
		return "", fmt.Errorf("%s needs the lines %s and %s", pageFile, begin, end)
	}
	return before + begin + "\n\n" + block + "\n" + end + after, nil
}

// shownVersion matches the versions that the page names, without the details of their builds.
var shownVersion = regexp.MustCompile(`^(go|Redis server v=|Apache Tomcat/|openjdk |Node\.js |PHP |Django )\d[\d.]*`)

func describeRun(parts map[string]Part) string {
	names := strings.NewReplacer("go1", "Go 1", "server v=", "", "Apache Tomcat/", "Tomcat ", "openjdk", "OpenJDK")
	var text string
	var versions []string
	for _, p := range parts {
		text = fmt.Sprintf("All figures were measured on commit %s, on one machine (%s).\n", p.Commit, p.Machine)
		for _, line := range p.Comparison.Versions {
			if version := shownVersion.FindString(line); version != "" {
				versions = append(versions, names.Replace(version))
			}
		}
	}
	slices.Sort(versions)
	if len(versions) > 0 {
		text += "The run used " + strings.Join(slices.Compact(versions), ", ") + ".\n"
	}
	return text
}

func drawChart(root string, site report.Results) error {
	bars, ok := site.SiteBars()
	if !ok {
		return nil
	}
	var chart bytes.Buffer
	if err := site.Draw(&chart, bars, siteSetups); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(root, chartFile), chart.Bytes(), 0o666)
}
