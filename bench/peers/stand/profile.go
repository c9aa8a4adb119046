package stand

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/sessnode/sessnode/bench/internal/loadgen"
	"github.com/sessnode/sessnode/internal/fetch"
)

// Profiler is a Stand whose servers profile themselves on request, if it was made with Options.Profiles.
type Profiler interface {
	// Profile writes each server's CPU profile of the next span, in whole seconds, to PREFIX-SERVER.pprof.
	Profile(ctx context.Context, prefix string, span time.Duration) error
}

// Profile implements Profiler.
func (s *sessnode) Profile(ctx context.Context, prefix string, span time.Duration) error {
	return loadgen.Each(ctx, len(s.admins), len(s.admins), func(ctx context.Context, i int) error {
		profile, err := fetch.Page(ctx, fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%d", s.admins[i], max(1, span/time.Second)), 0)
		if err != nil {
			return err
		}
		return os.WriteFile(prefix+"-"+s.Nodes[i].Name+".pprof", profile, 0o666)
	})
}
