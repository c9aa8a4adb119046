package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"github.com/sessnode/sessnode/store"
)

// An archive counts only if a restore can read it. So a node reads back each manifest at once, every byte of its files soon after the
// upload, and its whole log again at the start and from time to time. It reads through the same calls as a restore.

const (
	// The whole log is read again at about rereadBytesPerSecond, but at least once in rereadPauseMax.
	rereadBytesPerSecond = 64 << 10
	rereadPauseMax       = 24 * time.Hour
)

// errReadsWrong means that the node's own log has lost or changed bytes.
var errReadsWrong = errors.New("the archive does not return what was written")

// readBack is the progress of one pass over the node's log.
type readBack struct {
	// files has the size and checksum of what was read of each file.
	files   map[string]summedFile
	beganAt time.Time
	// isComplete means that the pass has once reached the end of the log.
	isComplete bool
	// confirmed has the files as they were when a pass last reached their end. It is nil after damage was found.
	confirmed []summedFile
}

// skipConfirmed moves the pass beyond the bytes that an earlier one has found right.
func (r *readBack) skipConfirmed() {
	for _, f := range r.confirmed {
		if r.files[f.Name].Size < f.Size {
			r.files[f.Name] = f
		}
	}
}

// bytesLeft returns how much of some files the pass has not read.
func (r *readBack) bytesLeft(files []summedFile) (sum uint64) {
	for _, f := range files {
		sum += uint64(max(f.Size-r.files[f.Name].Size, 0))
	}
	return sum
}

// readBackManifest returns an error unless the archive returns a manifest that was just committed.
func (s *sender) readBackManifest(ctx context.Context, about File, text []byte) error {
	for rest := text; len(rest) > 0; {
		data, err := s.calls.read(ctx, s.own.name, about, about.Size-int64(len(rest)))
		if err != nil {
			return fmt.Errorf("cannot read back what was written: %v", err) // This is no ErrChanged, because a new log would not help.
		}
		var isSame bool
		rest, isSame = bytes.CutPrefix(rest, data)
		if !isSame {
			return fmt.Errorf("%v: file %s differs", errReadsWrong, about.Name)
		}
	}
	return nil
}

// readBackFiles continues to compare the committed files with their checksums, and reports whether it has reached the end. While the node
// runs, it reads for a quarter of the upload interval at most. In the last round it reads all that was never confirmed, and nothing else.
func (s *sender) readBackFiles(ctx context.Context, isLast bool) (done bool, err error) {
	pass, stopAt := &s.own.readBack, time.Now().Add(s.cfg.Every/4)
	if pass.files == nil || pass.isComplete && time.Since(pass.beganAt) > s.rereadPause() {
		*pass = readBack{files: map[string]summedFile{}, beganAt: time.Now(), confirmed: pass.confirmed}
	}
	if isLast {
		pass.skipConfirmed()
	}
	maps.DeleteFunc(pass.files, func(name string, _ summedFile) bool {
		return !slices.ContainsFunc(s.own.files, func(f summedFile) bool { return f.Name == name })
	})
	for _, f := range s.own.files {
		read := pass.files[f.Name]
		for read.Size < f.Size {
			if isLast {
				s.showUnconfirmed(pass.bytesLeft(s.own.files))
			} else if time.Now().After(stopAt) {
				return false, nil
			}
			data, err := s.calls.read(ctx, s.own.name, f.File, read.Size)
			if errors.Is(err, ErrChanged) {
				return false, fmt.Errorf("%w: %v", errReadsWrong, err)
			} else if err != nil {
				return false, fmt.Errorf("cannot read back what was written: %w", err)
			}
			read.Size, read.Sum = read.Size+int64(len(data)), crc32.Update(read.Sum, castagnoli, data)
			pass.files[f.Name] = read
		}
		if read.Sum != f.Sum {
			delete(pass.files, f.Name)
			return false, fmt.Errorf("%w: file %s of log %s does not match its checksum", errReadsWrong, f.Name, s.own.name)
		}
	}
	pass.isComplete, pass.confirmed = true, s.own.files
	s.showUnconfirmed(0)
	return true, nil
}

func (s *sender) showUnconfirmed(sizeBytes uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unconfirmedBytes = sizeBytes
}

func (s *sender) rereadPause() time.Duration {
	var sizeBytes int64
	for _, f := range s.own.files {
		sizeBytes += f.Size
	}
	return min(max(time.Duration(sizeBytes/rereadBytesPerSecond)*time.Second, 6*s.cfg.Every), rereadPauseMax)
}

// confirm reads back what a round has committed. Until a log that was read wrongly is right again, the archive counts as lagging.
func (s *sender) confirm(ctx context.Context, isLast bool) (done bool, err error) {
	done, err = s.readBackFiles(ctx, isLast)
	switch {
	case done:
		s.own.damage, s.isReplacement = nil, false
	case errors.Is(err, errReadsWrong):
		s.own.damage, s.own.readBack.confirmed = err, nil
	case err == nil:
		err = s.own.damage
	}
	switch {
	case err == nil:
		s.mu.Lock()
		defer s.mu.Unlock()
		s.dueSince = time.Time{}
	case ctx.Err() == nil:
		s.markBehind()
	}
	return done, err
}

// noteLastDamage makes Finish fail even if a second upload succeeds, because no running node may be left to report the damaged log.
func (s *sender) noteLastDamage(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastDamage = fmt.Errorf("%w: %v; a second copy is complete: remove the damaged log with 'sessnode archive remove'", store.ErrDamaged, err)
}

// markBehind makes the archive count as lagging until a round succeeds.
func (s *sender) markBehind() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dueSince.IsZero() {
		s.dueSince = time.Now()
	}
}
