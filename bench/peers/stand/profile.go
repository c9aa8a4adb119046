package stand

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"time"
)

// Profiler is a Stand whose servers profile themselves on request, if it was made with Options.Profiles.
type Profiler interface {
	// Profile writes each server's CPU profile of the next span, in whole seconds, to PREFIX-SERVER.pprof.
	Profile(ctx context.Context, prefix string, span time.Duration) error
}

// Profile implements Profiler.
func (s *sessnode) Profile(ctx context.Context, prefix string, span time.Duration) error {
	errs := make([]error, len(s.admins))
	var all sync.WaitGroup
	for i, addr := range s.admins {
		url := fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%d", addr, max(1, span/time.Second))
		all.Go(func() { errs[i] = download(ctx, url, prefix+"-"+s.Nodes[i].Name+".pprof") })
	}
	all.Wait()
	return errors.Join(errs...)
}

func download(ctx context.Context, url, file string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return errors.Join(fmt.Errorf("%s: %s: %.200s", url, response.Status, body), err)
	}
	return os.WriteFile(file, body, 0o666)
}
