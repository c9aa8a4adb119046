package redis

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// The manual lists exactly the supported commands.
func TestManualListsCommands(t *testing.T) {
	manual, err := os.ReadFile("../docs/reference/redis-commands.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(manual), "## Commands")
	table, _, _ = strings.Cut(table, "\n\n")
	listed := map[string]bool{}
	for _, found := range regexp.MustCompile("`([A-Z_.]+)`").FindAllStringSubmatch(table, -1) {
		name := strings.ToLower(found[1])
		listed[name] = true
		if commands[name] == nil {
			t.Errorf("docs/reference/redis-commands.md lists %s, which is not there", found[1])
		}
	}
	for name := range commands {
		if !listed[name] {
			t.Errorf("docs/reference/redis-commands.md does not list %s", strings.ToUpper(name))
		}
	}
}
