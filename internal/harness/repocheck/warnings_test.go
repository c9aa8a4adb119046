package repocheck

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

// warningsPage has a row with the runbook of each warning. TestManualHoldsTogether checks that its links lead to headings.
const warningsPage = "docs/reference/warnings.md"

// lookupFile has the warnings about one search in the console, which the status does not show.
const lookupFile = "node/status_lookup.go"

// warningWordsMin tells the text of a warning from a fragment that is put into one.
const warningWordsMin = 4

var (
	// warningFiles matches the source files whose warnings can reach the status.
	warningFiles = regexp.MustCompile(`^(node|redis|store/archive|internal/(host|cluster)|cmd/sessnode/(members.go|internal/(proxy|report|serve|service|sidecar)))`)
	// warningName matches the names of the functions, constants and variables that make or hold warnings.
	warningName = regexp.MustCompile(`(?i)(warn|warnings?|warningsFor|\.Advise|changedDefaults|problemsOf|\.unusable|\.reasons)$`)
	plainWord   = regexp.MustCompile(`(^| )[A-Za-z]+`)
	warningRow  = regexp.MustCompile("(?m)^\\| `([^`]+)` \\| \\[.+\\]\\(\\.\\./operations/runbooks\\.md#.+\\) \\|$")
)

func TestEveryWarningHasARunbook(t *testing.T) {
	t.Chdir(root)
	tree := os.DirFS(".")
	for _, breach := range warningBreaches(parse(t, tree), read(t, tree, warningsPage)) {
		t.Errorf("%s: correct the table in %s", breach, warningsPage)
	}
}

func TestWarningsWithoutRunbookAreSeen(t *testing.T) {
	tree := fstest.MapFS{"node/x.go": {Data: []byte(`package node
func diskWarnings() []string { return []string{"the disk is full: " + "free some space", "the disk is slow: replace it"} }
func add(s *Status) {
	s.Warnings = append(s.Warnings, fmt.Sprintf("the fan of %s has stopped", s.Name))
	log.Warn("this line is only in the log")
}`)}}
	page := "| `disk is slow` | [A](../operations/runbooks.md#a) |\n| `is gone` | [A](../operations/runbooks.md#a) |\n"
	want := []string{
		`node/x.go: the warning "the disk is full: free some space" has no runbook`,
		`node/x.go: the warning "the fan of %s has stopped" has no runbook`,
		`no warning contains "is gone"`,
	}
	if diff := cmp.Diff(want, warningBreaches(parse(t, tree), page)); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// warningBreaches lists the warnings that match no row of the page, and the rows that match no warning.
func warningBreaches(tree []directory, page string) (breaches []string) {
	var phrases, all []string
	for _, row := range warningRow.FindAllStringSubmatch(page, -1) {
		phrases = append(phrases, row[1])
	}
	for _, d := range tree {
		for _, f := range d.files {
			if f.isTest || !warningFiles.MatchString(f.path) || f.path == lookupFile {
				continue
			}
			for _, text := range warningsIn(f.syntax) {
				all = append(all, text)
				if !slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(text, phrase) }) {
					breaches = append(breaches, fmt.Sprintf("%s: the warning %q has no runbook", f.path, text))
				}
			}
		}
	}
	for _, phrase := range phrases {
		if !slices.ContainsFunc(all, func(text string) bool { return strings.Contains(text, phrase) }) {
			breaches = append(breaches, fmt.Sprintf("no warning contains %q", phrase))
		}
	}
	return breaches
}

// warningsIn returns the texts in each function, declaration, assignment and call that has a warningName.
func warningsIn(source *ast.File) (texts []string) {
	isNamed := func(e ast.Expr) bool { return warningName.MatchString(types.ExprString(e)) }
	ast.Inspect(source, func(n ast.Node) bool {
		var holdsWarnings bool
		switch n := n.(type) {
		case *ast.FuncDecl:
			holdsWarnings = isNamed(n.Name)
		case *ast.ValueSpec:
			holdsWarnings = isNamed(n.Names[0])
		case *ast.AssignStmt:
			holdsWarnings = slices.ContainsFunc(n.Lhs, isNamed)
		case *ast.CallExpr:
			holdsWarnings = isNamed(n.Fun)
		}
		if holdsWarnings {
			texts = append(texts, textsIn(n)...)
		}
		return !holdsWarnings
	})
	return texts
}

// textsIn returns the long strings below a node. It leaves out log messages, and the fragments that are kept in local variables.
func textsIn(node ast.Node) (texts []string) {
	ast.Inspect(node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			name := types.ExprString(n.Fun)
			return !strings.HasSuffix(name, ".Warn") && name != "cmp.Or"
		case *ast.DeclStmt:
			return false
		case *ast.AssignStmt:
			return n == node || !isFragment(n)
		case *ast.BasicLit, *ast.BinaryExpr:
			text := joined(n)
			if len(plainWord.FindAllString(text, -1)) >= warningWordsMin {
				texts = append(texts, text)
				return false
			}
		}
		return true
	})
	return texts
}

// isFragment reports whether a statement only sets a local variable, and collects no warning.
func isFragment(s *ast.AssignStmt) bool {
	_, isLocal := s.Lhs[0].(*ast.Ident)
	return isLocal && !warningName.MatchString(types.ExprString(s.Lhs[0])) && !strings.HasPrefix(types.ExprString(s.Rhs[0]), "append(")
}

// joined returns the string literals of a sum, one after the other.
func joined(n ast.Node) string {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			return joined(n.X) + joined(n.Y)
		}
	case *ast.BasicLit:
		text, _ := strconv.Unquote(n.Value) // A number has no text.
		return text
	}
	return ""
}
