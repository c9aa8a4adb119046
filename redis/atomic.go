package redis

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/internal/sleep"
	"github.com/sessnode/sessnode/replica"
)

// Multi-key scripts and transactions are serializable and all-or-nothing. An attempt
//
//  1. runs the commands on working copies;
//  2. stores an intent in each key that they have changed, on the condition that the key is still as it was loaded;
//  3. checks that the keys which they have only read are still as they were loaded, and that no intent has expired with its key;
//  4. creates the record of its outcome, which is the commit point;
//  5. replaces each intent by its change, and deletes the record.
//
// After a conflict in step 2 or 3 it removes its intents and starts over. atomic_intent.go describes what other commands do when they find
// an intent.

// attempt is one attempt of atomically.
type attempt struct {
	workspace
	server *Server
	token  []byte // token identifies the attempt's intents and holds, and names its record.
	held   []name // held lists the keys in which the attempt may have an intent or a hold.
}

// attemptsBeforeHolds is how many attempts may fail before the next one asks other writers to wait.
const attemptsBeforeHolds = 2

// atomically runs body, as often as necessary, and stores what its last run has changed. known has the keys that body is expected to use.
// An error of body is returned, and nothing is changed.
func (r *request) atomically(ctx context.Context, known []name, body func(w *workspace) error) error {
	s, giveUpAt := r.conn.server, time.Now().Add(writeTimeout)
	leave, err := s.attempts.await(sortedNames(known), giveUpAt)
	defer leave()
	if err != nil {
		return err
	}
	var contended []name
	for conflicts := 0; time.Now().Before(giveUpAt); conflicts++ {
		a := &attempt{workspace: workspace{by: r, byName: map[name]*workingKey{}}, server: s, token: newToken()}
		err := a.run(ctx, contended, giveUpAt, body)
		if err != errAgain {
			return err
		}
		if conflicts+1 >= attemptsBeforeHolds {
			for _, k := range a.keys {
				contended = append(contended, k.name)
			}
			contended = sortedNames(contended)
		}
		sleep.For(ctx, rand.N(time.Duration(min(conflicts+1, 20))*500*time.Microsecond)) // jitter, so that two conflicting attempts do not collide again
	}
	return errBusy
}

// sortedNames sorts names and removes duplicates. All attempts wait for keys in this order, which prevents deadlock.
func sortedNames(names []name) []name {
	names = slices.Clone(names)
	slices.SortFunc(names, func(a, b name) int { return cmp.Or(cmp.Compare(a.database, b.database), cmp.Compare(a.key, b.key)) })
	names = slices.Compact(names)
	return names[:min(len(names), atomicKeysMax)]
}

func (a *attempt) run(ctx context.Context, contended []name, giveUpAt time.Time, body func(w *workspace) error) error {
	defer a.releaseAll(ctx)
	for _, n := range contended {
		if err := a.acquireHold(ctx, n, giveUpAt); err != nil {
			return err
		}
	}
	a.now = time.Now()
	if err := cmp.Or(body(&a.workspace), a.err); err != nil {
		return err
	}
	var changed, read, stale []*workingKey
	for _, k := range a.keys {
		switch {
		case !k.value.isChanged() && !k.deletesUnseen(k.value):
			read = append(read, k)
		case a.by.isStaleWrite(a.server.conf.Rules.of(k.name.key), &k.found, k.value):
			read, stale = append(read, k), append(stale, k)
		case a.server.foreignHold(&k.found, a.token, time.Now()) != "":
			return errAgain
		default:
			changed = append(changed, k)
		}
	}
	if err := a.commitLogins(ctx, changed, read); err != nil {
		return err
	}
	for _, k := range stale {
		a.server.dropped(k.name.key, a.by)
	}
	for _, k := range a.keys {
		if err := a.writerOf(k).finish(ctx, &k.found, k.value); err != nil && len(changed) == 0 {
			return err
		}
	}
	return a.sendMessages(ctx, len(changed) > 0)
}

// acquireHold waits until no other writer holds a key, and then holds it. A missing key cannot be held.
func (a *attempt) acquireHold(ctx context.Context, n name, giveUpAt time.Time) error {
	var waited time.Duration
	for time.Now().Before(giveUpAt) {
		f, err := a.server.findSettled(ctx, n, selectionOf())
		switch {
		case err != nil || f.session == nil || f.hasHold(model.AttrRedisHold, a.token):
			return err
		case a.server.foreignHold(&f, a.token, time.Now()) != "":
			waited += awaitHold(ctx, waited)
		default:
			a.held = append(a.held, n)
			a.server.putHold(ctx, &f, a.token)
			return nil
		}
	}
	return errBusy
}

func (a *attempt) writerOf(k *workingKey) *writer {
	st := &step{by: a.by, access: k.access, giveUpAt: time.Now().Add(writeTimeout)}
	return &writer{server: a.server, name: k.name, rule: a.server.conf.Rules.of(k.name.key), steps: []*step{st}, request: a.server.newRequestID()}
}

// commit performs steps 2 to 5.
func (a *attempt) commit(ctx context.Context, changed, read []*workingKey) error {
	switch {
	case len(changed) == 0:
		return a.validate(ctx, read[:max(len(read)-1, 0)]) // If none has changed, all keys were current when the last one was loaded.
	case len(a.keys) == 1:
		return a.commitAlone(ctx, changed[0])
	}
	for _, k := range changed {
		a.held = append(a.held, k.name)
	}
	if err := inParallel(changed, func(k *workingKey) error { return a.storeIntent(ctx, k) }); err != nil {
		return err
	}
	if err := a.validate(ctx, read); err != nil {
		return err
	}
	if err := a.validateIntents(ctx, changed); err != nil {
		return err
	}
	record := recordOf(a.by.app, a.token)
	if err := a.decide(ctx, record); err != nil {
		return err
	}
	a.held = slices.DeleteFunc(a.held, func(n name) bool {
		return slices.ContainsFunc(changed, func(k *workingKey) bool { return k.name == n })
	})
	if inParallel(changed, func(k *workingKey) error { return a.server.applyIntent(ctx, k.name, a.token) }) == nil {
		a.server.deleteRecord(ctx, record)
	} // otherwise the next command on the key applies the intent
	return nil
}

// commitAlone stores the only key, which needs no intent.
func (a *attempt) commitAlone(ctx context.Context, k *workingKey) error {
	w := a.writerOf(k)
	err := w.commit(ctx, &k.found, k.value, a.now)
	if err == errAgain && w.overflow {
		err = w.commit(ctx, &k.found, k.value, a.now)
	}
	if err == errAgain && w.inDoubt != nil {
		return unknownOutcome{replica.ErrOutcomeUnknown}
	}
	if err == nil {
		a.held = slices.DeleteFunc(a.held, func(n name) bool { return n == k.name }) // a commit ends every hold
	}
	return err
}

// validate returns errAgain unless the keys are as they were loaded. An intent counts as a change.
func (a *attempt) validate(ctx context.Context, keys []*workingKey) error {
	return inParallel(keys, func(k *workingKey) error {
		f, err := a.server.find(ctx, k.name, selectionOf())
		if err == nil && !f.version().follows(k.version()) {
			return errAgain
		}
		return err
	})
}

// validateIntents returns errAgain if a key has expired together with its intent, because other commands may then have found it missing
// before the last intent was stored. It loads only keys that were about to expire.
func (a *attempt) validateIntents(ctx context.Context, changed []*workingKey) error {
	soon := a.server.now().Add(clockMargin).UnixMilli()
	expiring := slices.DeleteFunc(slices.Clone(changed), func(k *workingKey) bool {
		deadline := a.server.valueOf(&k.found, a.now).deadline
		return deadline == 0 || deadline > soon
	})
	return inParallel(expiring, func(k *workingKey) error {
		f, err := a.server.find(ctx, k.name, selectionOf())
		if in, _ := f.intent(); err == nil && (in == nil || !bytes.Equal(in.token, a.token)) { // An unreadable intent is not this attempt's.
			return errAgain
		}
		return err
	})
}

// decide creates the commit record. If the outcome is unknown it tries to abort, which reveals whether the record exists.
func (a *attempt) decide(ctx context.Context, record replica.Key) error {
	now := time.Now()
	if now.UnixMilli()-a.now.UnixMilli() > decideMax.Milliseconds() { // by the wall clock, which keeps running while a machine is suspended
		return errAgain
	}
	outcome, err := a.server.decide(ctx, record, committed, now)
	if _, unknown := errors.AsType[unknownOutcome](err); unknown {
		if outcome, err = a.server.decide(ctx, record, aborted, time.Now()); err != nil {
			a.held = nil // the next command that finds an intent resolves it
			return unknownOutcome{err}
		}
	}
	if err == nil && outcome == aborted {
		return errAgain
	}
	return err
}

// releaseAll removes the remaining holds. Those that it cannot reach in time expire.
func (a *attempt) releaseAll(ctx context.Context) {
	if len(a.held) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, intentLease)
	defer cancel()
	_ = inParallel(sortedNames(a.held), func(n name) error { return a.server.release(ctx, n, a.token) })
}

// inParallel calls do for all items, at most 16 at a time, and returns the first error.
func inParallel[T any](items []T, do func(T) error) error {
	var group errgroup.Group
	group.SetLimit(16)
	for _, item := range items {
		group.Go(func() error { return do(item) })
	}
	return group.Wait()
}
