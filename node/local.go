package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/cache"
	"github.com/sessnode/sessnode/replica"
)

// localRequests serves the requests of this process. Each field is safe for concurrent use.
type localRequests struct {
	cache   *cache.Cache  // sessions fetched from other nodes
	lastSeq atomic.Uint64 // of the request ids given out here
	loads   sync.Pool     // of *ownLoad
	calls   sync.Pool     // of *localCall to which no result is still to come
}

// Load reads a session; it implements the client's Store. If this node is the slot's primary, no other node is asked.
// Without a primary it retries until ctx ends, by default for five seconds, or not at all with replica.WithoutWaiting.
func (n *Node) Load(ctx context.Context, l *replica.Load) (replica.Result, error) {
	own, _ := n.local.loads.Get().(*ownLoad)
	if own == nil {
		own = new(ownLoad)
	}
	own.load = *l
	own.Load = &own.load
	res, how, err := n.do(ctx, &own.Request, true)
	if how == answeredAtOnce || how == notAsked { // the core has no reference to own
		*own = ownLoad{}
		n.local.loads.Put(own)
	}
	if how != notAsked {
		return res, err
	}
	return n.local.cache.Load(l, func(l replica.Load) (replica.Result, error) {
		own := &ownLoad{load: l}
		own.Load = &own.load
		res, _, err := n.do(ctx, &own.Request, false)
		return res, err
	})
}

// Commit changes a session; it implements the client's Store. It fills in a missing request id and deadline, so that the commit
// takes effect once however often it is retried.
func (n *Node) Commit(ctx context.Context, c *replica.Commit) (replica.Result, error) {
	own := &ownCommit{commit: *c}
	n.assignID(&own.commit.Request)
	own.Commit = &own.commit
	res, how, err := n.do(ctx, &own.Request, false)
	if how == answeredElsewhere || err != nil { // the cache holds other nodes' sessions only
		n.local.cache.Committed(c, &res, err)
	}
	return res, err
}

// Lock acquires, renews or releases a session's lock; it implements the client's Store.
func (n *Node) Lock(ctx context.Context, l *replica.Lock) (replica.Result, error) {
	own := *l
	n.assignID(&own.Request)
	res, _, err := n.do(ctx, &replica.Request{Lock: &own}, false)
	return res, err
}

// List lists sessions of one slot; it implements the client's Store.
func (n *Node) List(ctx context.Context, l *replica.List) (replica.Result, error) {
	own := *l
	res, _, err := n.do(ctx, &replica.Request{List: &own}, false)
	return res, err
}

// Slots returns the number of slots of the cluster, for List.
func (n *Node) Slots(context.Context) (int, error) { return n.cfg.Slots, nil }

// Place returns the place for a name; it implements the client's Placer. It fails while the node belongs to no cluster.
func (n *Node) Place(_ context.Context, name string) (replica.Place, error) {
	cluster := n.Cluster()
	if cluster == 0 {
		return "", fmt.Errorf("%w: the node belongs to no cluster yet", replica.ErrUnavailable)
	}
	return replica.NewPlace(cluster, name), nil
}

// Locate returns a session's slot, primary and backups as this node knows them; without a primary while none lives. It does not ask other
// nodes.
func (n *Node) Locate(_ context.Context, id string) (replica.Location, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	slot := replica.SlotOf(id, n.cfg.Slots)
	claim := n.core.Claim(slot)
	loc := replica.Location{Slot: slot, Epoch: claim.Epoch}
	if primary, alive := n.core.Member(claim.Primary); alive {
		loc.Primary = primary
	}
	for _, b := range claim.Backups {
		m, _ := n.core.Member(b)
		loc.Backups = append(loc.Backups, m)
	}
	return loc, nil
}

// ownLoad is a request of this process with room for its Load, to allocate both at once.
type ownLoad struct {
	replica.Request
	load replica.Load
}

// ownCommit is a request of this process with room for its Commit.
type ownCommit struct {
	replica.Request
	commit replica.Commit
}

// assignID gives a request without an id a new one. The node's boot serves as the client's number, because both are
// random 64-bit numbers.
func (n *Node) assignID(id *replica.RequestID) {
	if id.IsZero() {
		*id = replica.RequestID{Client: uint64(n.self.Boot), Seq: n.local.lastSeq.Add(1)}
	}
}

// setDeadline sets a missing deadline, except for a Load that only peeks. Deadlines are by this machine's clock; ahead corrects
// them for the other nodes.
func setDeadline(now replica.Instant, m *replica.Request, ahead time.Duration) {
	deadline, optional := deadlineOf(m)
	if *deadline == 0 && !optional {
		*deadline = now.Wall + localTimeout.Milliseconds()
	}
	if *deadline > 0 {
		*deadline -= ahead.Milliseconds()
	}
}

// deadlineOf points to a request's deadline. optional: the request may go without one.
func deadlineOf(m *replica.Request) (deadline *int64, optional bool) {
	switch {
	case m.Commit != nil:
		return &m.Commit.NotAfter, false
	case m.Lock != nil:
		return &m.Lock.NotAfter, false
	case m.List != nil:
		return &m.List.NotAfter, false
	}
	return &m.Load.NotAfter, m.Load.Peek
}

const (
	// localTimeout bounds the retries of a local request whose context has no deadline.
	localTimeout = 5 * time.Second
	// retryPauseMin is the least pause before a local request is retried.
	retryPauseMin = 10 * time.Millisecond
	// noWaitTimeout bounds a local request made with replica.WithoutWaiting. A dead primary does not answer, and its death is
	// known only after about this time.
	noWaitTimeout = 300 * time.Millisecond
)

// callPath is how a local request got its answer. It decides whether the request's memory can be reused and the cache updated.
type callPath int

const (
	answeredAtOnce    callPath = iota // the core has no reference to the request
	answeredLater                     // the core may still refer to it
	answeredElsewhere                 // likewise, and it was forwarded
	notAsked                          // local-only, and another node is primary
)

// localCall is what a local request waits on. It is reused.
type localCall struct {
	result      chan replica.Result // capacity 1
	timer       *time.Timer         // stopped between uses
	forwarded   bool                // guarded by Node.mu until there is a result
	hasDeadline bool                // setDeadline was called
}

func newLocalCall() *localCall {
	w := &localCall{result: make(chan replica.Result, 1), timer: time.NewTimer(time.Hour)}
	w.timer.Stop()
	return w
}

// do runs a local request, retrying while its slot has no primary. With localOnly it returns notAsked if another node is
// primary.
func (n *Node) do(ctx context.Context, m *replica.Request, localOnly bool) (replica.Result, callPath, error) {
	if err := ctx.Err(); err != nil {
		return replica.Result{}, answeredAtOnce, err
	}
	w, _ := n.local.calls.Get().(*localCall)
	if w == nil {
		w = newLocalCall()
	}
	w.forwarded, w.hasDeadline = false, false
	if !n.try(w, m, localOnly) {
		n.local.calls.Put(w)
		return replica.Result{}, notAsked, nil
	}
	select {
	case r := <-w.result:
		if !r.Status.Retryable() {
			n.local.calls.Put(w)
			r, err := finalResult(m, r, false)
			return r, answeredAtOnce, err
		}
		w.result <- r // has room: it was just emptied
	default:
	}
	r, answered, err := n.await(ctx, w, m)
	w.timer.Stop()
	how := answeredLater
	if answered {
		if w.forwarded {
			how = answeredElsewhere
		}
		n.local.calls.Put(w)
	}
	return r, how, err
}

// try makes one attempt. It returns false for a local-only request if another node is primary.
func (n *Node) try(w *localCall, m *replica.Request, localOnly bool) bool {
	n.endpoint.Hold()
	defer n.endpoint.Gather()
	n.mu.Lock()
	defer n.mu.Unlock()
	now := n.cfg.Clock()
	if !w.hasDeadline {
		setDeadline(now, m, n.core.ClockError(now))
		w.hasDeadline = true
	}
	if m.Commit != nil { // a load alone has too little to read at once
		n.core.Prefetch(m)
	}
	if !n.serve(now, pendingRequest{local: w, localOnly: localOnly}, m) {
		return false
	}
	n.dispatch(now)
	return true
}

// await waits for the result of an attempt, and retries while the result is not final. answered means that w will
// receive no further result.
func (n *Node) await(ctx context.Context, w *localCall, m *replica.Request) (r replica.Result, answered bool, err error) {
	noWait := !replica.Waits(ctx)
	limit, late, lateErr := localTimeout, replica.Result{}, context.DeadlineExceeded
	if noWait && m.Lock == nil { // a lock request may wait its turn
		limit, late, lateErr = noWaitTimeout, replica.Result{Status: replica.StatusUnavailable, Unsure: true}, replica.ErrUnavailable
	}
	w.timer.Reset(limit)
	unsure := false // an earlier attempt may have taken effect
	for {
		select {
		case r = <-w.result:
		case <-ctx.Done():
			return replica.Result{}, false, ctx.Err()
		case <-w.timer.C:
			return late, false, lateErr
		}
		if noWait && r.Status == replica.StatusNotPrimary {
			r.Status = replica.StatusUnavailable // the primary cannot be reached from here
		}
		if !r.Status.Retryable() || noWait && r.Status == replica.StatusUnavailable {
			r, err = finalResult(m, r, unsure)
			return r, true, err
		}
		unsure = unsure || r.Unsure
		select {
		case <-time.After(retryPause(&r)):
		case <-ctx.Done():
			return r, true, r.Err()
		case <-w.timer.C:
			return r, true, r.Err()
		case <-n.ctx.Done():
			return replica.Result{}, true, ErrClosed
		}
		n.try(w, m, false)
	}
}

// retryPause is the pause before the next attempt, with jitter.
func retryPause(r *replica.Result) time.Duration {
	d := max(r.RetryAfter, retryPauseMin)
	return d + rand.N(d/2)
}

// finalResult returns the result for the caller. If an earlier attempt of a commit may have taken effect, perhaps on
// the other side of a split, a refusal by one node leaves the outcome unknown.
func finalResult(m *replica.Request, r replica.Result, unsure bool) (replica.Result, error) {
	switch unsure = (unsure || r.Unsure) && m.Commit != nil && !r.Status.SpeaksForAll(); {
	case unsure && r.Status.Retryable():
		return r, fmt.Errorf("%w; %w", replica.ErrOutcomeUnknown, r.Err())
	case unsure:
		err := fmt.Errorf("%w; %w", replica.ErrOutcomeUnknown, &replica.OneSidedError{Refusal: r.Err()})
		if !errors.Is(err, r.Status) { // another node may have done what this one refuses
			r = replica.Result{}
		}
		return r, err
	}
	return r, r.Err()
}
