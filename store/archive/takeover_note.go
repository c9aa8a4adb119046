package archive

import (
	"encoding/json"
	"fmt"

	"github.com/sessnode/sessnode/store"
)

// note is what a disk remembers of takeovers. It holds when the archive is unreachable, or is a database that knows of none.
type note struct {
	// Opening is the last opening in which the disk took part, or zero without Config.Site.
	Opening int64 `json:"opening,omitempty"`
	// Successors names the nodes that have taken the cluster over from this one. It is cleared when the node joins them.
	Successors []string `json:"taken_over_by,omitempty"`
}

// notingDisk is a disk that keeps a note, as that of store.OpenDir does.
type notingDisk interface {
	ReadNote() ([]byte, error)
	WriteNote(text []byte) error
	SetAsideOutdated() (where string, err error)
}

// loadNote reads the disk's note. That of an empty disk is left from files that were removed, and is cleared.
func (l *Log) loadNote(isEmpty bool) error {
	disk, ok := l.Backend.(notingDisk)
	if !ok {
		return nil
	}
	text, err := disk.ReadNote()
	switch {
	case err != nil || len(text) == 0:
		return err
	case isEmpty:
		return disk.WriteNote(nil)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := json.Unmarshal(text, &l.note); err != nil {
		return fmt.Errorf("%w: the file sessnode.site: %v: empty the disk", store.ErrDamaged, err)
	}
	return nil
}

func (l *Log) currentNote() note {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.note
}

// saveNote replaces the disk's note if it differs. A failure is only logged, because a full disk must not keep the node from running or
// from stopping.
func (l *Log) saveNote(n note) {
	l.mu.Lock()
	isSame := n.Opening == l.note.Opening && len(n.Successors) == len(l.note.Successors)
	l.note = n
	l.mu.Unlock()
	disk, ok := l.Backend.(notingDisk)
	if !ok || isSame {
		return
	}
	text, err := json.Marshal(n)
	if err == nil {
		err = disk.WriteNote(text)
	}
	if err != nil {
		l.log.Error("cannot record a takeover on the disk: after a restart, only the archive knows of it", "error", err)
	}
}
