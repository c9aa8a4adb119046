package stand

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sessnode/sessnode/bench/peers/load"
	"github.com/sessnode/sessnode/child"
	"github.com/sessnode/sessnode/internal/harness/fetch"
)

// Collector is a Stand whose servers collect garbage on request, if it was made with Options.Profiles.
type Collector interface {
	// Collect makes the i-th server collect garbage repeatedly for a while. The two pauses of a collection count as one.
	Collect(ctx context.Context, i int, span time.Duration) (load.Pauses, error)
}

// serveProfiles gives every node an admin listener with Go's profiles.
func (s *sessnode) serveProfiles() (err error) {
	if s.admins, err = child.FreeAddrs(len(s.Nodes)); err != nil {
		return err
	}
	for i, m := range s.Nodes {
		m.Args = append(m.Args, "-admin", s.admins[i], "-admin-pprof")
	}
	return nil
}

// Collect implements Collector.
func (s *sessnode) Collect(ctx context.Context, i int, span time.Duration) (load.Pauses, error) {
	var all []float64
	for end := time.Now().Add(span); len(all) == 0 || time.Now().Before(end); {
		pause, err := collect(ctx, s.admins[i])
		if err != nil {
			return load.Pauses{}, fmt.Errorf("%s: %w", s.Nodes[i].Name, err)
		}
		all = append(all, pause.Seconds())
	}
	slices.Sort(all)
	return load.Pauses{Median: all[len(all)/2], P99: all[len(all)*99/100], Count: uint64(len(all))}, nil
}

// pauseLines finds PauseNs and NumGC of runtime.MemStats in the text of a heap profile.
var pauseLines = regexp.MustCompile(`# PauseNs = \[(\d[\d ]*)\]\n.*\n# NumGC = (\d+)`)

// collect makes a process collect garbage once, and returns the length of the pause.
func collect(ctx context.Context, addr string) (time.Duration, error) {
	text, err := fetch.Page(ctx, "http://"+addr+"/debug/pprof/heap?gc=1&debug=1", 0)
	found := pauseLines.FindStringSubmatch(string(text))
	if found == nil {
		return 0, errors.Join(errors.New("no pauses in the heap profile"), err)
	}
	ring := strings.Fields(found[1])
	count, err := strconv.Atoi(found[2])
	if err != nil {
		return 0, err
	}
	return time.ParseDuration(ring[(count+len(ring)-1)%len(ring)] + "ns")
}
