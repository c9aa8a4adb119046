package client

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sessnode/sessnode/replica"
	"github.com/sessnode/sessnode/wire"
)

// With -split guard, a node on the minority side rejects requests with the cause, and retrying there does not help. Another node may
// be on the majority side, so the request tries each other node once before it fails.
const (
	searchTimeout  = time.Second // searchTimeout counts from the first refusal.
	searchNodesMax = 8           // searchNodesMax limits the refusals in a search, and the members that are dialed for it.
)

// errCutOff ends a search. The rejection that names the cause is in the request's attemptLog.
var errCutOff error = &plainError{errors.New("no reachable node can serve the session"), replica.ErrUnavailable}

// search is the state of a request that nodes have rejected under guard. It is zero until then.
type search struct {
	refusedBy []*peer
	until     time.Time
}

func (s *search) isActive() bool { return len(s.refusedBy) > 0 }

// continueSearch records a rejection under guard and tries the next node immediately.
func (r *request) continueSearch(now time.Time, from *peer) {
	if !r.search.isActive() {
		r.search.until = now.Add(searchTimeout)
		r.client.peers.dialMore()
	}
	r.search.refusedBy = append(r.search.refusedBy, from)
	r.attemptTimeout = attemptTimeoutMin
	r.retryNow()
}

// routeSearch picks a connection that has neither refused nor an outstanding attempt, the primary's first. It returns errCutOff
// if the search is over.
func (r *request) routeSearch(now time.Time) (*peer, *wire.Conn, error) {
	s := &r.search
	primary := r.client.peers.get(r.client.layout.primary(r.call.slot))
	if r.primaryAsked() && !primary.silentSince(r.client.now()-searchTimeout) {
		return nil, nil, nil // it is alive, and the request may be waiting for a lock or a disk there
	}
	if !now.Before(s.until) || len(s.refusedBy) >= searchNodesMax {
		return nil, nil, errCutOff
	}
	if s.until.Before(r.next) {
		r.next = s.until
	}
	skip := func(_ *peer, conn *wire.Conn) bool {
		return r.call.asked(conn) || slices.ContainsFunc(s.refusedBy, func(p *peer) bool { return p.conn.Load() == conn })
	}
	isDialing := slices.ContainsFunc(r.client.peers.all(), (*peer).isDialing) // first, so that no new connection is missed
	if primary != nil {
		if conn := primary.usable(); conn != nil && !skip(primary, conn) {
			return primary, conn, nil
		}
	}
	p, conn := r.client.peers.another(skip)
	if conn == nil && !isDialing && !r.call.asked(nil) {
		return nil, nil, errCutOff
	}
	return p, conn, nil
}

// dialMore connects to the seeds and to more members, at most once in searchTimeout. The seeds matter because the nodes of a
// minority report the others as dead.
func (ps *peers) dialMore() {
	now, next := ps.client.now(), ps.dialMoreAt.Load()
	if now < time.Duration(next) || !ps.dialMoreAt.CompareAndSwap(next, int64(now+searchTimeout)) {
		return
	}
	members := slices.DeleteFunc(ps.memberAddrs(), ps.has)
	rand.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	for _, addr := range slices.Concat(ps.seeds, members[:min(len(members), searchNodesMax)]) {
		ps.get(addr)
	}
}

// isDialing reports whether the first attempt to connect has not ended yet.
func (p *peer) isDialing() bool { return p.conn.Load() == nil && p.failure() == nil }
