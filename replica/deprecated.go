package replica

// Bridge has no effect.
//
// Deprecated: name a copy from disk as a backup only if its [Slot.RestoredDigest] is the primary's, and transfer the slot to any other.
func (s *Slot) Bridge(after uint64) {}

// Uncompared returns false, because a backup is equal to its primary from the start.
//
// Deprecated: see [Slot.Bridge].
func (s *Slot) Uncompared() bool { return false }

// Compared has no effect.
//
// Deprecated: see [Slot.Bridge].
func (s *Slot) Compared() {}
