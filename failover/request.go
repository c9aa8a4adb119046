package failover

import (
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/replica"
)

// Request answers a client's request if this node is the slot's primary and holds its lease. Otherwise the status
// names another node, or asks the client to retry. The slot is the request's and must be in range; t identifies the
// request in the effects.
func (c *Core) Request(now replica.Instant, slot uint32, t replica.Token, m *replica.Request, fx *replica.Effects) {
	m, now = c.inOwnTime(now, m), c.Time(now)
	if m.Lock != nil { // its wait or lease may be short
		c.schedule.wake(slot)
	} else if l := m.List; l == nil || l.Listen == nil && (l.Consume == nil || l.Consume.Reports()) { // idle consumers and listeners keep the node idle
		c.schedule.use(now, slot)
	}
	c.request(now, slot, request{Request: m, token: t, head: c.slots[slot].data.Position().Seq}, fx)
}

// request serves a client's request, refuses it, or holds it back for a moment.
func (c *Core) request(now replica.Instant, slot uint32, q request, fx *replica.Effects) {
	st, why := c.serving(now, slot), ""
	if c.holdBackRequest(now, slot, st, q, fx) {
		return
	}
	if d := c.slots[slot].data; st == replica.StatusOK && (c.belowMinMembers(q, &why) || q.List != nil && q.List.ReadsSessions() && d.Reuniting() || d.MayBeAnswered(q.Request, q.head, fx)) {
		st = replica.StatusUnavailable
	}
	if st == replica.StatusOK && c.stillAwaitsReadRepair(now, &c.slots[slot], q, fx) {
		st, why = replica.StatusUnavailable, "the session is being merged"
	}
	if st != replica.StatusOK {
		if refusal := c.Refusal(now, slot); refusal != "" {
			st, why = replica.StatusUnavailable, refusal
		}
		fx.Done = append(fx.Done, replica.Done{Token: q.token, Result: replica.Result{Status: st, Detail: why}})
		return
	}
	if m := q.Commit; m != nil && c.cfg.Guard && (m.Durability == replica.DurableOne || m.Durability == replica.DurableNone) {
		all, request := *m, *q.Request // any backup may take over, so each must have it
		all.Durability, request.Commit, q.Request = replica.DurableAll, &all, &request
	}
	if l := q.List; l != nil && l.Consume != nil && !l.Consume.Reports() {
		c.consume(now, q.token, l, fx)
		c.markPartial(now, slot, q, fx)
		return
	}
	if !q.List.Waits() {
		c.slots[slot].load.add(c.schedule.scannedAt)
	}
	c.slots[slot].data.Request(now, q.token, q.Request, fx)
	if q.List != nil && q.List.MoreSlots > 0 {
		c.listMore(now, q.List, &fx.Done[len(fx.Done)-1].Result, fx)
	}
	c.markPartial(now, slot, q, fx)
}

// belowMinMembers reports whether a commit or a lock is refused because this node sees fewer members than Config.MinMembers.
// A logout is never refused for that.
func (c *Core) belowMinMembers(q request, why *string) bool {
	changes := q.Commit != nil && !q.Commit.Destroy || q.Lock != nil
	if !changes || c.aliveMembers() >= c.MinMembers() {
		return false
	}
	*why = fmt.Sprintf("guard: %d members are alive, %d are needed", c.aliveMembers(), c.cfg.MinMembers)
	return true
}

// Disown ends the locks that were last requested or renewed over a closed connection, see [replica.Lock]. Waiting
// requests for locks from that connection are refused; its releases still take effect.
func (c *Core) Disown(now replica.Instant, owner uint64, fx *replica.Effects) {
	for i := range c.slots {
		s := &c.slots[i]
		s.data.Disown(c.Time(now), owner, fx)
		s.waiting = slices.DeleteFunc(s.waiting, func(q request) bool {
			gone := q.Lock != nil && q.Lock.Owner == owner && !q.Lock.Release
			if gone {
				fx.Done = append(fx.Done, replica.Done{Token: q.token, Result: replica.Result{Status: replica.StatusUnavailable}})
			}
			return gone
		})
	}
}

// Serves reports whether this node answers requests for a slot as its primary.
func (c *Core) Serves(now replica.Instant, slot uint32) bool {
	return c.serving(now, slot) == replica.StatusOK
}

func (c *Core) serving(now replica.Instant, slot uint32) replica.Status {
	s := &c.slots[slot]
	switch {
	case s.claim.IsZero():
		return replica.StatusUnavailable
	case !s.data.Told():
		return replica.StatusUnavailable // the primary does not know yet what this node holds
	case s.claim.Primary != c.Self():
		return replica.StatusNotPrimary
	case c.lifecycle.quiescing || c.lifecycle.leaving || !s.data.Serving() || !c.holdsLease(now, s.claim):
		return replica.StatusUnavailable
	}
	return replica.StatusOK
}
