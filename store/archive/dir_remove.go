package archive

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sessnode/sessnode/internal/host/durable"
)

// removedPrefix begins the name of a log's directory while it is being deleted. Logs does not list it.
const removedPrefix = ".removed-"

// Remove removes a log if exactly these files are committed and it has been unused for so long. A log with a Problem stays.
func (d *dir) Remove(ctx context.Context, log string, files []File, unused time.Duration) (bool, error) {
	files = slices.Clone(files) // a call that hangs may outlive this one
	return within(ctx, d, func() (bool, error) { return d.remove(log, files, unused) })
}

// remove first renames the log's directory, so that the log disappears in one step and its writer can commit nothing more.
func (d *dir) remove(log string, files []File, unused time.Duration) (bool, error) {
	if err := checkNames(log); err != nil {
		return false, err
	}
	now := d.now()
	d.finishRemovals(now)
	matches := func(name string) bool {
		s, isLog := d.stored(name, now)
		return isLog && s.Problem == nil && s.Unused >= unused && slices.Equal(s.Files, files)
	}
	if !matches(log) {
		return false, d.checkMounted()
	}
	hidden := fmt.Sprint(removedPrefix, rand.Uint64())
	at, away := filepath.Join(d.path, log), filepath.Join(d.path, hidden)
	if err := os.Rename(at, away); errors.Is(err, fs.ErrNotExist) {
		return false, nil // another process was faster
	} else if err != nil {
		return false, err
	}
	if err := durable.SyncDir(d.path); err != nil || !matches(hidden) { // the writer may have returned since the first check
		return false, errors.Join(err, os.Rename(away, at), durable.SyncDir(d.path))
	}
	err := removeLog(away, d.sizes[log], files)
	delete(d.sizes, log)
	if errors.Is(err, fs.ErrExist) { // not empty: the files of others go back to where they were
		err = os.Rename(away, at)
	}
	return true, errors.Join(err, durable.SyncDir(d.path))
}

// removalStale is how long a hidden log must have been unused before another process finishes its removal.
const removalStale = time.Minute

// finishRemovals deletes what processes left that were killed in Remove.
func (d *dir) finishRemovals(now time.Time) {
	entries, _ := os.ReadDir(d.path) // the next call tries again
	for _, e := range entries {
		if !e.IsDir() || !isTemp(e.Name(), removedPrefix) {
			continue
		}
		if s, isLog := d.stored(e.Name(), now); !isLog || s.Unused >= removalStale {
			_ = removeLog(filepath.Join(d.path, e.Name()), nil, s.Files) // likewise
		}
	}
}

// removeLog deletes our files in a log's directory, and then the directory.
func removeLog(at string, appended map[string]int64, listed []File) error {
	if err := removeData(at, appended, listed, nil); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, path := range []string{filepath.Join(at, listFile), filepath.Join(at, usedFile), at} {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// removeData deletes the data files and temporary files of a log, except keep, and drops them from appended. A file is ours if it has a name
// that nodes use, or if this process appended to it, or if the log listed it.
func removeData(at string, appended map[string]int64, listed, keep []File) error {
	entries, err := os.ReadDir(at)
	for _, e := range entries {
		name := e.Name()
		isNamed := func(f File) bool { return f.Name == name }
		_, isAppended := appended[name]
		isOurs := isAppended || dataName.MatchString(name) || isTemp(name, tempPrefix) || slices.ContainsFunc(listed, isNamed)
		if !isOurs || e.IsDir() || slices.ContainsFunc(keep, isNamed) {
			continue
		}
		delete(appended, name)
		if failure := os.Remove(filepath.Join(at, name)); !errors.Is(failure, fs.ErrNotExist) {
			err = errors.Join(err, failure)
		}
	}
	return err
}

// isTemp reports whether a name is the prefix and a number, as from os.CreateTemp.
func isTemp(name, prefix string) bool {
	number, ok := strings.CutPrefix(name, prefix)
	return ok && number != "" && strings.Trim(number, "0123456789") == ""
}
