package archive

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// ownLog is the log that a node writes.
type ownLog struct {
	name    string // empty: none is chosen
	cluster string
	stores  int // see Log.stores

	// The last committed state.
	files    []summedFile // files lists the files of the store.
	manifest File
	phase    phase // empty: not by this run

	inherited []File // that it had when this run continued it; nil before the first use
	// isVerified is set when the data that this run uploads has been checked for older damage; see verifyDisk.
	isVerified bool

	readBack readBack
	// damage is what reading back has found, until the log reads right again.
	damage error
}

// errOtherWriter means that a copy of the node's disk is running, and has continued the same log.
var errOtherWriter = fmt.Errorf("%w: another node with a copy of this disk writes the same log", ErrChanged)

// openOwn makes sure that the node has a log for its cluster and store, and fetches its file sizes from the backend.
func (s *sender) openOwn(ctx context.Context, cluster string) error {
	s.mu.Lock()
	stores := s.stores
	s.mu.Unlock()
	if s.own.name == "" || s.own.cluster != cluster || s.own.stores != stores {
		if err := s.chooseOwn(ctx, cluster); err != nil {
			return err
		}
	}
	return s.use(ctx)
}

// chooseOwn continues the log that has an earlier state of the disk, or begins a new one. No other log is ever written: it may have sessions
// that the disk lacks. Earlier states under another key, cluster or format are removed later.
func (s *sender) chooseOwn(ctx context.Context, cluster string) error {
	all, err := (&catalog{calls: s.calls, times: s.times}).look(ctx)
	if err != nil {
		return err
	}
	key, node := keyName(s.cfg.Store.Key), s.cfg.Store.Node
	if i := slices.IndexFunc(all, func(e *entry) bool { return e.node == node && e.key == key && e.failure != nil }); i >= 0 {
		return all[i].failure
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	disk, abandoned := s.snapshot(), s.logName
	s.own = ownLog{name: newName(key, cluster, node), cluster: cluster, stores: disk.stores}
	for _, e := range where(all, disk.continues) {
		s.takenOverMS = max(s.takenOverMS, e.about.TakenOverMS)
		switch isSame := e.format == format && e.logName == parseName(s.own.name); {
		case !s.isOpened || s.isProvisional || s.took[e.Name] != nil:
		case isSame && abandoned == "" && s.own.files == nil:
			s.own.name, s.own.files, s.apart = e.Name, e.about.Files, e.about.Apart
			s.own.isVerified = slices.Equal(storeFiles(e.Files), s.found) // only new bytes follow
			if e.about.Phase == stopped {                                 // The last run has read them back.
				s.own.readBack.confirmed = e.about.Files
			}
		case !isSame:
			s.took[e.Name] = e
		}
	}
	s.logName = s.own.name
	return nil
}

// keepAlive uses the log if that is due.
func (s *sender) keepAlive(ctx context.Context) error {
	if time.Since(s.usedAt) < s.times.heartbeat {
		return nil
	}
	return s.use(ctx)
}

// use marks the log as in use, which shows that the node is running, and fetches its file sizes.
func (s *sender) use(ctx context.Context) error {
	s.usedAt = time.Now()
	files, err := s.calls.use(ctx, s.own.name)
	if err != nil {
		return err
	}
	if s.own.inherited == nil {
		s.own.inherited = append([]File{}, files...)
	}
	if slices.ContainsFunc(files, s.isForeign) {
		return errOtherWriter
	}
	s.setArchived(files)
	if slices.ContainsFunc(s.own.files, func(f summedFile) bool { return s.sizeOf(f.Name) < f.Size }) {
		s.own.files, s.own.phase, s.own.isVerified = nil, "", false // it was removed, or the archive was rolled back: all is sent again
		s.own.readBack = readBack{}
		s.markBehind()
	}
	return nil
}

func (s *sender) isForeign(f File) bool {
	return isManifest(f) && !strings.HasPrefix(f.Name, manifestPrefix+s.run) && !slices.Contains(s.own.inherited, f)
}

// noteOutcome abandons the log if another process has written or damaged it. The next round starts a new one.
func (s *sender) noteOutcome(ctx context.Context, err error) {
	const changedMax = 3
	s.changed++
	if !errors.Is(err, ErrChanged) && (!errors.Is(err, errReadsWrong) || s.isReplacement) {
		s.changed = 0
	}
	if err == nil || s.own.name == "" {
		return
	}
	if !errors.Is(err, errOtherWriter) && s.changed < changedMax {
		logs, _ := s.calls.logs(ctx) // a backend outage does not mean that the log is damaged
		if !slices.ContainsFunc(logs, func(l Stored) bool { return l.Name == s.own.name && l.Problem != nil }) {
			return
		}
	}
	s.log.Warn("this node's archived log was modified or damaged; starting a new one", "log", s.own.name, "error", err)
	s.own, s.changed, s.isReplacement = ownLog{}, 0, errors.Is(err, errReadsWrong)
}

// withdraw removes the log of a node that ends without having written sessions to it.
func (s *sender) withdraw(ctx context.Context) {
	if s.own.phase != "" && len(s.own.files) == 0 {
		_, _ = s.calls.remove(ctx, Stored{Name: s.own.name, Files: []File{s.own.manifest}}, 0) // else the cluster removes it
	}
}
