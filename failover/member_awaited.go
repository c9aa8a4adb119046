package failover

import (
	"time"

	"github.com/sessnode/sessnode/replica"
)

// "Not found" logs a visitor out for good, so a node marks that answer as Awaited while the session may be on members that have fallen
// silent within Config.RecoverWait. It still answers, because only the client can tell a login or a logout from any other request.

// awaited holds the causes of that mark. Each outlasts the members' return, because they must first offer their sessions.
type awaited struct {
	members lingering // members holds while such members exist.
	// logins holds while they may be the side on which visitors log in. That is so if this node serves as a minority, or as a half that
	// clients have not been using for Config.MinorityWait.
	logins lingering

	usedSince, usedAt time.Duration // These are the Instant.Mono of the first request after a pause, and of the last one.
}

// noteUse records a request. One that comes after a pause may be the first since the network is back.
func (c *Core) noteUse(now replica.Instant) {
	a := &c.awaited
	if now.Mono-a.usedAt > c.cfg.suspectAfter() {
		a.usedSince = now.Mono
	}
	a.usedAt = now.Mono
}

func (c *Core) tickAwaited(now replica.Instant) {
	a := &c.awaited
	reached, silent := c.countReach(now, func(p *peer) bool { return now.Mono-p.droppedAt < c.cfg.RecoverWait })
	isInUse := now.Mono-a.usedAt <= c.cfg.suspectAfter() && now.Mono-a.usedSince > c.cfg.MinorityWait
	isUnusedHalf := reached == silent && !isInUse
	until := now.Mono + 2*c.cfg.LostAfter
	a.members.set(silent > 0, until)
	a.logins.set((reached < silent || isUnusedHalf) && !c.SitsOut(now), until)
}

// awaitsSessions returns replica.Result.Awaited for a session that a slot lacks.
func (c *Core) awaitsSessions(now replica.Instant, claim replica.Claim) bool {
	wasOpenedEmpty := len(claim.Emptied) > 0 && now.Wall-claim.EmptyAt < c.cfg.RecoverWait.Milliseconds()
	mayLackIt := wasOpenedEmpty || c.awaited.logins.holds(now.Mono)
	return c.cfg.MinorityWait > 0 && c.awaited.members.holds(now.Mono) && mayLackIt
}
