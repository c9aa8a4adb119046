package client

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/internal/session/model"
	"github.com/sessnode/sessnode/replica"
)

// Each flash message has its own attribute, so that messages from both sides of a network partition survive the merge. The few names
// are reused, because a session remembers every name that was ever deleted.
const (
	flashDigits  = "0123456789abcdef"
	flashesMax   = len(flashDigits)
	flashTimeLen = 8 // flashTimeLen is the length of the prefix that sorts messages by age: their time in Unix nanoseconds, big-endian.
)

// flashes holds the flash messages that a request adds and takes. The zero value is empty.
type flashes struct {
	added [][]byte         // added holds at most flashesMax messages in their stored form.
	taken []replica.Change // taken holds the attributes of messages that were taken.
}

// Flash stores a flash message for the next page that calls [TakeFlashes], typically after a redirect. Like [Set], it creates a
// session if there is none. A session holds up to 16 messages; one more replaces the oldest. Errors are as for Set.
//
// Parallel requests lose no messages: if another request changes the session first, a commit that adds or takes messages reloads the
// session and retries until the Timeout has passed.
func Flash[T any](s *Session, message T) error {
	if s == nil {
		return ErrNotWrapped
	}
	data, err := encodeAs(s.manager.codec, message)
	if err != nil {
		return fmt.Errorf("leave a message: %w: %w", ErrUnencodable, err)
	}
	if err := s.ensureLoaded(); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	st := &s.state
	if err := st.closed(); err != nil {
		return err
	}
	st.flashed = max(s.manager.now().UnixNano(), st.flashed+1)
	st.pending.flash.add(append(binary.BigEndian.AppendUint64(nil, uint64(st.flashed)), data...))
	return nil
}

// TakeFlashes returns the stored flash messages, oldest first, and removes them when this request commits. Two concurrent requests may
// both receive the same messages.
//
// A message that cannot be decoded into a T is removed too; TakeFlashes then returns the other messages and [ErrUndecodable]. Other
// errors are [ErrRequestOver] and those of [Get].
func TakeFlashes[T any](s *Session) ([]T, error) {
	if s == nil {
		return nil, ErrNotWrapped
	}
	if err := s.ensureLoaded(); err != nil {
		return nil, err
	}
	taken, err := s.takeFlashes()
	if err != nil {
		return nil, err
	}
	var messages []T
	for _, data := range taken {
		var message T
		if e := s.manager.codec.Decode(data[min(flashTimeLen, len(data)):], &message); e != nil {
			err = errors.Join(err, fmt.Errorf("take a message: %w: %w", ErrUndecodable, e))
			continue
		}
		messages = append(messages, message)
	}
	return messages, err
}

// takeFlashes takes all messages in their stored form, those of this request last.
func (s *Session) takeFlashes() ([][]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := &s.state
	if st.phase == phaseOver {
		return nil, ErrRequestOver
	}
	var messages [][]byte
	for name, value := range storedFlashes(st.base) {
		if message := (replica.Change{Name: name, Value: value}); !st.sending.flash.has(message) && !st.pending.flash.has(message) {
			st.pending.flash.taken = append(st.pending.flash.taken, message)
			messages = append(messages, value)
		}
	}
	slices.SortFunc(messages, bytes.Compare)
	messages = append(messages, st.pending.flash.added...)
	st.pending.flash.added = nil
	return messages, nil
}

// flashing reports whether the pending changes involve flash messages, which other requests may change too, and whether this request
// has the exact newest version.
func (s *Session) flashing() (flashing, exact bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := &s.state
	return st.id != "" && st.pending.flash.any(), st.exact
}

func (f *flashes) any() bool { return len(f.added)+len(f.taken) > 0 }

func (f *flashes) add(message []byte) {
	if len(f.added) == flashesMax {
		f.added = f.added[1:]
	}
	f.added = append(f.added, message)
}

func (f *flashes) has(taken replica.Change) bool {
	return slices.ContainsFunc(f.taken, func(ch replica.Change) bool {
		return ch.Name == taken.Name && bytes.Equal(ch.Value, taken.Value)
	})
}

// after returns the combination of old and the later f.
func (f *flashes) after(old flashes) flashes {
	both := flashes{slices.Clone(old.added), slices.Concat(old.taken, f.taken)}
	for _, message := range f.added {
		both.add(message)
	}
	return both
}

// changes returns the attribute changes that f means for base. A taken message is deleted if its attribute still holds
// it.
func (f *flashes) changes(base *replica.Session) []replica.Change {
	if !f.any() {
		return nil
	}
	byName := storedFlashes(base)
	var list []replica.Change
	for _, taken := range f.taken {
		if value, ok := byName[taken.Name]; ok && bytes.Equal(value, taken.Value) {
			delete(byName, taken.Name)
			list = append(list, replica.Change{Name: taken.Name, Delete: true})
		}
	}
	for _, message := range f.added {
		name := freeFlashName(byName)
		byName[name] = message
		list = append(list, replica.Change{Name: name, Value: message})
	}
	return list
}

// storedFlashes returns the messages in a session by attribute name.
func storedFlashes(base *replica.Session) map[string][]byte {
	byName := map[string][]byte{}
	if base == nil {
		return byName
	}
	for _, a := range base.Attrs {
		if !a.Deleted && strings.HasPrefix(a.Name, model.AttrFlash) {
			byName[a.Name] = a.Value
		}
	}
	return byName
}

// freeFlashName returns the attribute name for a new message. It picks a free name at random, so that the two sides of a network
// partition rarely collide, or else the name of the oldest message.
func freeFlashName(byName map[string][]byte) string {
	oldest := ""
	for _, i := range rand.Perm(flashesMax) {
		name := model.AttrFlash + flashDigits[i:i+1]
		value, used := byName[name]
		if !used {
			return name
		}
		if oldest == "" || bytes.Compare(value, byName[oldest]) < 0 {
			oldest = name
		}
	}
	return oldest
}
