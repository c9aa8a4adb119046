package failover

import (
	"time"

	"github.com/sessnode/sessnode/replica"
)

// Replicas that follow one log should be equal, but copies recovered from different disks may not be, and the log does not reveal that. So a
// primary compares each slot with its backups at intervals, and a backup that differs offers its sessions for a merge.

// restoredCompares is how many times anti-entropy runs right after a slot was recovered from disk. It runs more than once because a message
// may be lost.
const restoredCompares = 3

// compareRestored runs anti-entropy on a slot that was recovered from disk as soon as its backups follow. The last run waits
// until no other node has sessions to offer.
func (c *Core) compareRestored(now replica.Instant, s *slot, fx *replica.Effects) {
	p := &s.placement
	if p.compares == 0 && !s.data.Uncompared() || now.Mono-p.comparedAt < c.cfg.Lease || c.serving(now, s.claim.Slot) != replica.StatusOK {
		return
	}
	if p.compares == 0 { // a backup that differs has begun its offer by now
		s.data.Compared()
		return
	}
	p.comparedAt = now.Mono
	if _, even := s.data.Even(); even && (p.compares > 1 || !s.data.Reuniting()) {
		p.compares--
		s.data.Check(now, fx)
	}
}

// askOfferingEvery is how often members outside a slot's claim are asked whether they still have sessions to offer.
const askOfferingEvery = time.Second

// askOffering polls the members whose offers the slot is waiting for. A member with nothing left to offer would otherwise
// stay silent, and the slot would never answer lists.
func (c *Core) askOffering(now replica.Instant, s *slot, fx *replica.Effects) {
	if s.data.Reuniting() && now.Mono-s.placement.askedAt >= askOfferingEvery && c.serving(now, s.claim.Slot) == replica.StatusOK {
		s.placement.askedAt = now.Mono
		s.data.AskOffering(fx)
	}
}

// compareWithBackups starts anti-entropy for as many slots as are due, so that each slot is compared once in CheckEvery.
func (c *Core) compareWithBackups(now replica.Instant, fx *replica.Effects) {
	every := max(c.cfg.CheckEvery/time.Duration(len(c.slots)), time.Nanosecond)
	c.schedule.comparedAt = max(c.schedule.comparedAt, now.Mono-c.cfg.CheckEvery)
	for now.Mono-c.schedule.comparedAt >= every {
		c.schedule.comparedAt += every
		c.schedule.comparedSlot = (c.schedule.comparedSlot + 1) % len(c.slots)
		if c.serving(now, uint32(c.schedule.comparedSlot)) == replica.StatusOK {
			c.slots[c.schedule.comparedSlot].data.Check(now, fx)
		}
	}
}
