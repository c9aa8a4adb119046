package client

import (
	"fmt"

	"github.com/sessnode/sessnode/replica"
)

// SetDurability overrides ManagerConfig.Durability for this request's remaining commits: raise it for an order, or lower it for data
// that may be lost. It fails with [ErrNotWrapped], or with [ErrBadRequest] for an unknown value.
func (s *Session) SetDurability(d replica.Durability) error {
	if s == nil {
		return ErrNotWrapped
	}
	if d > replica.DurableDisk {
		return fmt.Errorf("%w: durability %d is invalid: use all, one, none or disk", replica.ErrBadRequest, d)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.state.durability = d
	return nil
}
