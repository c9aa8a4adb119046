package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"text/tabwriter"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	r := &runner{root: "."}
	flag.IntVar(&r.seeds, "seeds", 300, "`number` of seeds that the replay of one mutant runs")
	flag.DurationVar(&r.limit, "limit", 5*time.Minute, "how long the replay of one mutant may take")
	inLab := flag.Bool("lab", false, "run mutants in the lab instead of the replay: those that have faults for it")
	only := flag.String("only", "", "`regexp` of the names of mutants")
	flag.Parse()
	if err := r.run(ctx, *only, *inLab); err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		os.Exit(1)
	}
}

// runner runs mutants in the replay or the lab.
type runner struct {
	root     string        // the module's root
	seeds    int           // number of replay seeds
	limit    time.Duration // timeout for one replay
	dir      string        // for builds, with a directory for each mutant
	sessnode string        // the product's command, which runs the lab
}

// errSurvived means that the tests passed with a mutant.
var errSurvived = errors.New("a mutant survived")

// run runs the unmodified code, then every mutant whose name matches, and prints a table.
func (r *runner) run(ctx context.Context, only string, inLab bool) error {
	mutants, err := chosen(filepath.Join(r.root, "chaos", "mutants", "testdata"), only, inLab)
	if err != nil {
		return err
	}
	r.dir, err = os.MkdirTemp("", "mutants-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(r.dir)
	began := time.Now()
	if err := r.control(ctx, mutants, inLab); err != nil {
		return err
	}
	findings, err := r.runAll(ctx, mutants, inLab, began)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	printTable(mutants, findings)
	caught := len(findings) - survivors(findings)
	fmt.Printf("%d of %d caught in %.0f s\n", caught, len(findings), time.Since(began).Seconds())
	if err == nil && caught < len(findings) && !inLab { // the lab finds mutants only by chance
		err = fmt.Errorf("%w: give the replay a fault or a client that needs the rule", errSurvived)
	}
	for i, m := range mutants {
		if m.isLabOnly() && !findings[i].caught { // their workloads and faults provoke the violation on purpose
			err = errors.Join(err, fmt.Errorf("%w: %s did not catch %s", errSurvived, cmp.Or(m.redis, m.check, "the lab"), m.name))
		}
	}
	return err
}

// runAll runs every mutant and prints a line for each. A mutant that does not build or run is an error and does not stop the others.
// Building a mutant keeps only about one CPU busy, so several are in progress at once, except in the lab, which needs an idle machine.
func (r *runner) runAll(ctx context.Context, mutants []mutant, inLab bool, began time.Time) ([]finding, error) {
	count := runtime.GOMAXPROCS(0)
	if inLab {
		count = 1
	}
	findings, broken := make([]finding, len(mutants)), make([]error, len(mutants))
	var started, done atomic.Int64
	var workers sync.WaitGroup
	for range count {
		workers.Go(func() {
			for i := started.Add(1) - 1; i < int64(len(mutants)); i = started.Add(1) - 1 {
				m := mutants[i]
				f, err := r.runOne(ctx, m, inLab)
				if ctx.Err() != nil {
					return
				}
				if err != nil {
					broken[i], f = fmt.Errorf("%s: %w", m.name, err), finding{text: "does not build or run, see below"}
				}
				findings[i] = f
				fmt.Printf("%5.0f s  %d of %d  %s\n", time.Since(began).Seconds(), done.Add(1), len(mutants), sentence(m.name, f))
			}
		})
	}
	workers.Wait()
	return findings, errors.Join(broken...)
}

// survivors counts the mutants that were not caught.
func survivors(findings []finding) (n int) {
	for _, f := range findings {
		if !f.caught {
			n++
		}
	}
	return n
}

// chosen returns the mutants to run.
func chosen(dir, only string, inLab bool) ([]mutant, error) {
	all, err := readMutants(dir)
	if err != nil {
		return nil, err
	}
	wanted, err := regexp.Compile(only)
	if err != nil {
		return nil, err
	}
	var some []mutant
	for _, m := range all {
		if wanted.MatchString(m.name) && (inLab && len(m.lab) > 0 || !inLab && !m.isLabOnly()) {
			some = append(some, m)
		}
	}
	if len(some) == 0 {
		return nil, fmt.Errorf("no mutant matches %q", only)
	}
	return some, nil
}

// control runs the unmodified code. If that fails, the results for mutants are meaningless.
func (r *runner) control(ctx context.Context, mutants []mutant, inLab bool) error {
	product := mutant{name: "product"}
	var runs []mutant
	if !inLab {
		runs = append(runs, product)
	} else {
		r.sessnode = filepath.Join(r.dir, "sessnode")
		if err := r.goTool(ctx, "build", "-o", r.sessnode, "./cmd/sessnode"); err != nil {
			return err
		}
		seen := map[string]bool{}
		for _, m := range mutants {
			if key := fmt.Sprint(m.redis != "", m.guard, m.lab); !seen[key] {
				seen[key] = true
				runs = append(runs, mutant{name: "product", lab: m.lab, redis: m.redis, guard: m.guard, check: m.check})
			}
		}
	}
	for _, p := range runs {
		if err := r.runUnmodified(ctx, p, inLab); err != nil {
			return err
		}
	}
	return nil
}

// runUnmodified makes one run of control. It keeps the files of a run that found something, because that may be hard to repeat.
func (r *runner) runUnmodified(ctx context.Context, product mutant, inLab bool) error {
	dir, err := os.MkdirTemp("", "unmodified-")
	if err != nil {
		return err
	}
	f, err := r.runIn(ctx, dir, product, inLab)
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	fmt.Printf("%5.0f s  %s\n", f.took.Seconds(), sentence("the unmodified code", f))
	if f.caught || f.unclear || strings.HasPrefix(f.text, "not done") {
		return fmt.Errorf("the unmodified code fails the tests: fix that before running mutants; the files of this run are in %s", dir)
	}
	return os.RemoveAll(dir)
}

// runOne builds one mutant and runs it in the replay or the lab.
func (r *runner) runOne(ctx context.Context, m mutant, inLab bool) (finding, error) {
	dir, err := os.MkdirTemp(r.dir, m.name+"-")
	if err != nil {
		return finding{}, err
	}
	defer os.RemoveAll(dir)
	return r.runIn(ctx, dir, m, inLab)
}

func (r *runner) runIn(ctx context.Context, dir string, m mutant, inLab bool) (finding, error) {
	overlay, err := m.overlay(r.root, dir)
	if err != nil {
		return finding{}, err
	}
	if inLab {
		return r.lab(ctx, overlay, dir, m)
	}
	return r.replay(ctx, overlay, dir, m)
}

// sentence formats a finding as a progress line.
func sentence(name string, f finding) string {
	if !f.caught {
		return fmt.Sprintf("%s: %s", name, f.text)
	}
	return fmt.Sprintf("%s: %s, after %s: %s", name, f.by, f.after(), shorten(f.text, 100))
}

// after returns how much was run until the mutant was caught.
func (f *finding) after() string {
	if f.seed > 0 {
		return fmt.Sprintf("seed %d, %.1f s", f.seed, f.took.Seconds())
	}
	return fmt.Sprintf("%.1f s", f.took.Seconds())
}

// shorten truncates a text to a number of runes.
func shorten(text string, most int) string {
	if runes := []rune(text); len(runes) > most {
		return string(runes[:most-1]) + "…"
	}
	return text
}

func printTable(mutants []mutant, findings []finding) {
	t := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "\nMUTANT\tGUARANTEE\tRULE REMOVED\tCAUGHT BY\tAFTER")
	for i, m := range mutants {
		by := "NOTHING"
		if findings[i].caught {
			by = findings[i].by
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", m.name, m.guarantee, m.rule, by, findings[i].after())
	}
	t.Flush()
	fmt.Println()
}
