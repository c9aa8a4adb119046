package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/wholefile"
	"github.com/sessnode/sessnode/wire"
)

// lackingShare is the share of an earlier export's live sessions that a new one must lack for the earlier file to be kept. It is above
// zero, because a deleted Redis key that is no session soon leaves no trace.
const lackingShare = 0.25

// smallerShare is the share of an earlier export's live sessions that a new one must have in number for the earlier file to go. Unlike
// lackingShare it counts logouts as losses, because a script that logs everybody out is also a reason to restore a backup.
const smallerShare = 0.5

// exportFile is an export to a file. It gets its name only when it has been read back, so that a failed export replaces no earlier one.
type exportFile struct {
	*wholefile.File
	name string
	key  wire.Key
	std  *display.Streams

	begun time.Time // begun is in the cluster's time, by which sessions expire.
}

// newExportFile opens a file that only its owner can read.
func newExportFile(std *display.Streams, name string, key wire.Key, now time.Time) (exportOutput, error) {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return nil, exit.Configf("%s is not a regular file: name one, or - for standard output", name)
	}
	file, err := wholefile.Create(name, 0o600)
	if err != nil {
		return nil, exit.AsConfig(err)
	}
	return &exportFile{File: file, name: name, key: key, std: std, begun: now}, nil
}

// markPartial changes the final name, so that the export does not replace a complete one.
func (f *exportFile) markPartial() string {
	f.name += ".partial"
	return f.name
}

func (f *exportFile) keep(ctx context.Context, records int) error {
	var keys keySet
	done := f.std.Waiting("reading the export back")
	err := f.Finish(func(written io.Reader) (err error) {
		keys, err = readKeys(ctx, written, f.key)
		if err != nil {
			return err
		}
		return keys.checkCount(records)
	})
	done()
	if err != nil {
		return err
	}
	if err := f.protectEarlier(ctx, keys); err != nil {
		return err
	}
	return f.Replace(f.name)
}

func (f *exportFile) discard() { f.Discard() }

// protectEarlier keeps the file that the export replaces, unless the export is known to be about as good. keys are those of the export.
func (f *exportFile) protectEarlier(ctx context.Context, keys keySet) error {
	info, err := os.Stat(f.name)
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0 {
		return nil
	}
	done := f.std.Waiting("comparing with the earlier file")
	earlier, err := keys.compare(ctx, f.name, f.key, f.begun)
	done()
	var reason string
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		reason = "the earlier file cannot be compared with the new export: " + display.ErrorLine(err)
	case earlier.lacking > 0 && float64(earlier.lacking) >= lackingShare*float64(earlier.live):
		reason = fmt.Sprintf("the new export lacks %d of the %s in the earlier file, as after a loss of sessions, or with another -node or -app",
			earlier.lacking, display.Count(earlier.live, "unexpired session"))
	case float64(keys.sessions) < smallerShare*float64(earlier.live):
		reason = fmt.Sprintf("the new export has %s, and the earlier file has %d that have not expired, as after many logouts",
			display.Count(keys.sessions, "session"), earlier.live)
	case earlier.lacking > 0:
		fmt.Fprintf(f.std.Out, "unexpired sessions that only the replaced file had: %d of %d\n", earlier.lacking, earlier.live)
		return nil
	default:
		return nil
	}
	kept, err := linkAsKept(f.name)
	if err != nil {
		return fmt.Errorf("%s is not replaced, because it cannot be kept, and %s: %w", f.name, reason, err)
	}
	fmt.Fprintf(f.std.Err, "WARNING: %s; that file is kept as %s: remove it when you do not need it\n", reason, display.Escape(kept))
	return nil
}

// linkAsKept gives a file the first free name of the form NAME.kept-1, which no later export replaces.
func linkAsKept(name string) (kept string, err error) {
	for number := 1; ; number++ {
		kept = fmt.Sprintf("%s.kept-%d", name, number)
		if err := wholefile.Link(name, kept); !errors.Is(err, fs.ErrExist) {
			return kept, err
		}
	}
}
