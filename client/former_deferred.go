package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sessnode/sessnode/replica"
)

// Nearly every browser gets its new id, and the copy under the former one is never read. So a login defers the copy if it
// can: the successor holds an undo record, and the copy is made of it when a request comes with the former id. Such a request
// finds the successor by listing the ids with the same tag.
const (
	attrUndo     = AttrReserved + "undo" // an undo record; in a successor that no request has carried yet
	undoBytesMax = 1024                  // of the values in an undo record; a login that replaces more makes the copy at once
	siblingsMax  = 4 * successorsMax     // sessions with the tag of a former id that are searched for its successors
)

// undo is what a login's commit replaced. What it added has the stamp of the commit.
type undo struct {
	Until    int64         `json:"until"` // the end of the former id, in milliseconds since 1970
	Deadline int64         `json:"deadline"`
	Idle     time.Duration `json:"idle,omitempty"`
	Replaced []replaced    `json:"replaced,omitempty"`
}

// replaced is an attribute as it was before a login. The name need not be UTF-8.
type replaced struct {
	Name  []byte `json:"name"`
	Value []byte `json:"value"`
}

// findsByTag reports whether the successors of an id are among the few sessions with its tag. The sessions of a place
// share one tag, and a login may move its session to another place.
func (m *Manager) findsByTag() bool {
	_, lists := m.store.(Lister)
	return lists && m.placeBy == nil
}

// defersFormer reports whether a new id for the session needs no copy yet. The commit must be conditional then, so that
// base is what it replaces. The copy of a principal's session must exist, for [Manager.DestroyByPrincipal] to end it.
func (st *sessionState) defersFormer(m *Manager) bool {
	if st.base == nil || st.former != "" || !m.findsByTag() {
		return false
	}
	_, hasPrincipal := st.base.Get(AttrPrincipal)
	return !hasPrincipal
}

// undoOf returns the change that records what changes replace in base; false if that is too much.
func undoOf(base *replica.Session, changes []replica.Change, now time.Time, grace time.Duration) (replica.Change, bool) {
	if idle := base.Settings.Idle; idle > 0 {
		grace = min(grace, idle)
	}
	u := undo{Until: now.Add(grace).UnixMilli(), Deadline: base.Settings.Deadline, Idle: base.Settings.Idle}
	sizeBytes := 0
	for _, ch := range changes {
		if old, has := base.Get(ch.Name); has {
			u.Replaced = append(u.Replaced, replaced{[]byte(ch.Name), old})
			sizeBytes += len(ch.Name) + len(old)
		}
	}
	if sizeBytes > undoBytesMax {
		return replica.Change{}, false
	}
	value, err := json.Marshal(&u)
	return replica.Change{Name: attrUndo, Value: value}, err == nil
}

// undone returns the commit that creates the copy that a successor's login deferred. There is none after the end of the
// former id, or after another commit to the successor: the undo record does not say what that replaced.
func undone(next *replica.Session, now time.Time) (c replica.Commit, ok bool) {
	i := slices.IndexFunc(next.Attrs, func(a *replica.Attr) bool { return a.Name == attrUndo && !a.Deleted })
	id, linked := next.Get(attrFormer)
	var u undo
	if i < 0 || !linked || next.Attrs[i].Stamp != next.Stamp || json.Unmarshal(next.Attrs[i].Value, &u) != nil || u.Until <= now.UnixMilli() {
		return c, false
	}
	before := &replica.Session{Attrs: slices.DeleteFunc(slices.Clone(next.Attrs), func(a *replica.Attr) bool { return a.Stamp == next.Stamp })}
	c = replica.Commit{Key: replica.Key{App: next.Key.App, ID: string(id)}, Create: true, Idle: u.Idle}
	c.Lifetime = time.Duration(u.Until-now.UnixMilli()) * time.Millisecond
	c.Changes = append(contentOf(before), successor(next.Key.ID, u.Deadline))
	for _, old := range u.Replaced {
		c.Changes = append(c.Changes, replica.Change{Name: string(old.Name), Value: old.Value})
	}
	return c, true
}

// makeDeferred creates the copy under a former id if its login has deferred it. The error is
// replica.ErrDestroyed if no copy can be valid.
func (m *Manager) makeDeferred(ctx context.Context, id string) error {
	found, err := m.successorsByTag(ctx, id)
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return replica.ErrDestroyed
	}
	for _, next := range found {
		c, ok := undone(next, time.Now())
		if !ok {
			continue
		}
		if err := m.createFormer(ctx, c); err != nil {
			return err
		}
		// Without its undo record the successor cannot bring back a copy that has ended.
		used := replica.Commit{Key: next.Key, Changes: []replica.Change{{Name: attrUndo, Delete: true}}}
		return m.commitOwn(ctx, used)
	}
	return nil
}

// createFormer sends the commit that undone returned. A parallel request may have made the same copy. Without room for
// it the former id ends.
func (m *Manager) createFormer(ctx context.Context, c replica.Commit) error {
	err := m.commitOwn(ctx, c)
	switch {
	case errors.Is(err, replica.ErrExists):
		return nil
	case errors.Is(err, replica.ErrOverCapacity):
		return replica.ErrDestroyed
	}
	return err
}

// commitOwn sends a commit with the manager's settings.
func (m *Manager) commitOwn(ctx context.Context, c replica.Commit) error {
	c.NotAfter, c.Durability = time.Now().Add(m.timeout).UnixMilli(), m.durability
	_, _, err := m.commit(ctx, &c)
	return err
}

// successorsByTag returns the live successors of an id that no request has carried yet.
func (m *Manager) successorsByTag(ctx context.Context, id string) (found []*replica.Session, err error) {
	lister, slots, err := listerOf(ctx, m.store)
	if err != nil {
		return nil, err
	}
	tag := replica.Tag(id) + "."
	listed, err := answer(lister.List(ctx, &replica.List{Slot: replica.SlotOf(id, slots), App: m.app, Prefix: tag, After: tag}))
	if err != nil {
		return nil, fmt.Errorf("list sessions: %w", err)
	}
	for _, sibling := range listed.IDs[:min(len(listed.IDs), siblingsMax)] {
		if !strings.HasPrefix(sibling, tag) { // nodes of an earlier version ignore the prefix
			break
		}
		next, err := m.load(ctx, &replica.Load{Key: replica.Key{App: m.app, ID: sibling}, Peek: true})
		if replica.Gone(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if link, _ := next.Get(attrFormer); string(link) == formerID(id) {
			found = append(found, next)
		}
	}
	return found, nil
}
