package startpages_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestTranscriptOfTheREADME types the commands of the README's transcript, and expects exactly the output that it shows.
func TestTranscriptOfTheREADME(t *testing.T) {
	if *bin == "" {
		t.Skip("run make start-pages-test")
	}
	p := newProject(t, filepath.Join(checkout, "README.md"))
	root, err := filepath.Abs(checkout)
	must(t, err)
	p.env = append(p.env, "CHECKOUT="+root)
	p.run(`(cd "$CHECKOUT" && git ls-files examples | tar -c -T -) | tar -x`) // As in a fresh clone, no npm package is installed.
	must(t, os.Symlink(*bin, filepath.Join(p.dir, "bin")))
	p.env = append(p.env, "PORT="+p.webPort, "REDIS_URL=redis://"+p.redisAddr)
	var got, want []string
	for _, line := range lines(p.take("sessnode", "console")) {
		command, isCommand := strings.CutPrefix(line, "$ ")
		switch {
		case line == "" || strings.HasPrefix(line, "#"):
			continue
		case !isCommand:
		case slices.Contains(builtByMake, command):
			got = append(got, line)
		case strings.HasPrefix(command, "bin/sessnode serve"):
			p.serveNode(strings.TrimSuffix(command, "&"))
			got = append(got, line)
		case strings.HasSuffix(command, "&"):
			p.serve(strings.TrimSuffix(command, "&"))
			got = append(got, line)
		default:
			output := strings.FieldsFunc(p.run(command), func(r rune) bool { return r == '\n' })
			got = slices.Concat(got, []string{line}, output)
		}
		want = append(want, line)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-README +terminal:\n%s", diff)
	}
}
