package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/internal/redis/redischeck"
)

// CheckRedis prints what of a Redis server can move to sessnode. It returns nil only if everything can.
func CheckRedis(ctx context.Context, std *display.Streams, source RedisSource, options redischeck.Options, asJSON bool) error {
	from, err := source.dial(ctx, std, "the URL")
	if err != nil {
		return err
	}
	defer from.Close()
	var progress atomic.Pointer[string]
	progress.Store(new("reading the statistics"))
	options.Progress = func(examined, total int) { progress.Store(new(keysOf(examined, int64(total)))) }
	done := std.Track("examining", func() string { return *progress.Load() })
	report, err := from.Check(ctx, source.Rules.Rules, options)
	done()
	if err == nil {
		err = display.Print(std.Out, report, asJSON, printCheck)
	}
	switch {
	case err != nil || report.CanMove:
		return err
	case report.Count(redischeck.Problem) > 0:
		return fmt.Errorf("%w: docs/guide/redis.md shows how to move only the sessions", exit.ErrCannotMove)
	}
	return errors.New("cannot tell whether everything can move: no problem was found, but not everything could be checked or is sure to work")
}

// keysOf leaves out a total that is unknown or outdated.
func keysOf(examined int, total int64) string {
	if total < int64(examined) {
		return display.Count(examined, "key")
	}
	return fmt.Sprintf("%d of %s", examined, display.Count(total, "key"))
}

var levelTitles = map[redischeck.Level]string{
	redischeck.Problem: "WILL NOT WORK", redischeck.Unknown: "COULD NOT BE CHECKED, OR MAY NOT WORK", redischeck.Warning: "WORKS DIFFERENTLY",
}

func printCheck(w io.Writer, r *redischeck.Report) error {
	fmt.Fprintf(w, "Examined %s of Redis %s.\n", keysOf(r.KeysExamined, r.Keys), display.Quote(cmp.Or(r.Version, "(version hidden)")))
	if r.UptimeSeconds > 0 {
		fmt.Fprintf(w, "Its command statistics cover at most the last %v.\n", time.Duration(r.UptimeSeconds)*time.Second)
	}
	if r.KeysTouched > 0 {
		fmt.Fprintf(w, "Keys whose idle time was reset, because they had to be read to learn their format or their size: %d\n", r.KeysTouched)
	}
	for i, f := range r.Findings {
		if i == 0 || r.Findings[i-1].Level != f.Level {
			fmt.Fprintf(w, "\n%s\n", levelTitles[f.Level])
		}
		fmt.Fprintf(w, "  %s\n", findingLine(f))
		if i+1 == len(r.Findings) || r.Findings[i+1].Advice != f.Advice {
			fmt.Fprintf(w, "      %s\n", display.Escape(f.Advice))
		}
	}
	printSessions(w, r)
	var err error
	switch {
	case r.CanMove && r.NearLimits:
		_, err = fmt.Fprintln(w, "\nsessnode would refuse nothing that this Redis has shown, but some keys are near or beyond its limits: see WORKS DIFFERENTLY.")
	case r.CanMove:
		_, err = fmt.Fprintln(w, "\nEverything that this Redis has shown can move to sessnode.")
	}
	return err
}

func findingLine(f redischeck.Finding) string {
	line := display.Escape(f.Subject)
	switch {
	case f.Calls > 0:
		line += fmt.Sprintf(" (calls: %d)", f.Calls)
	case f.Example != "":
		line += fmt.Sprintf(" (keys: %d, such as %s)", f.Keys, display.Quote(f.Example))
	}
	if f.UsedBy != "" {
		line += ", probably from " + f.UsedBy
	}
	return line
}
