package stand

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/sessnode/sessnode/bench/internal/loadgen"
)

// Profiler is a Stand whose servers profile themselves on request, if it was made with Options.Profiles.
type Profiler interface {
	// Profile writes each server's CPU profile of the next span, in whole seconds, to PREFIX-SERVER.pprof.
	Profile(ctx context.Context, prefix string, span time.Duration) error
}

// Profile implements Profiler.
func (s *sessnode) Profile(ctx context.Context, prefix string, span time.Duration) error {
	return loadgen.Each(ctx, len(s.admins), len(s.admins), func(ctx context.Context, i int) error {
		profile, err := download(ctx, fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%d", s.admins[i], max(1, span/time.Second)))
		if err != nil {
			return err
		}
		return os.WriteFile(prefix+"-"+s.Nodes[i].Name+".pprof", profile, 0o666)
	})
}

// download returns the body of a successful GET request.
func download(ctx context.Context, url string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return nil, errors.Join(fmt.Errorf("%s: %s: %.200s", url, response.Status, body), err)
	}
	return body, nil
}
