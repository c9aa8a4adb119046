package clienttest

import (
	"sync"

	"github.com/sessnode/sessnode/replica"
)

// createOnce checks that creating an existing session fails and does not change it.
func createOnce(st *storeTest) {
	key, created := st.create("a", "1")
	st.refused(replica.Commit{Key: key, Create: true, Changes: set("a", "2", "b", "2")}, replica.ErrExists)
	if got := st.holds(key, "a", "1"); got.Stamp != created.Stamp {
		st.Errorf("stamp %v after a creation that was refused, want %v", got.Stamp, created.Stamp)
	}
}

// unknownIsNotCreated checks that commits without Create do not create a session.
func unknownIsNotCreated(st *storeTest) {
	key := st.key()
	st.gone(key, replica.ErrNotFound)
	for _, c := range []replica.Commit{
		{Key: key}, // a touch
		{Key: key, Changes: set("a", "1")},
		{Key: key, Configure: true},
		{Key: key, Renew: st.sibling(key).ID},
	} {
		st.refused(c, replica.ErrNotFound)
	}
	st.gone(key, replica.ErrNotFound)
}

// destroyedForGood checks that no later request finds or restores a destroyed session.
func destroyedForGood(st *storeTest) {
	key, _ := st.create("a", "1")
	unknown := st.key()
	for _, k := range []replica.Key{key, unknown} {
		st.do(replica.Commit{Key: k, Destroy: true})
		st.gone(k, replica.ErrDestroyed)
		st.refused(replica.Commit{Key: k}, replica.ErrDestroyed)
		st.refused(replica.Commit{Key: k, Changes: set("a", "2")}, replica.ErrDestroyed)
		st.refused(replica.Commit{Key: k, Create: true}, replica.ErrDestroyed)
		st.refused(replica.Commit{Key: k, Renew: st.sibling(k).ID}, replica.ErrDestroyed)
		st.do(replica.Commit{Key: k, Destroy: true})
		st.gone(k, replica.ErrDestroyed)
	}
}

// destroyBeatsLateCommits checks that neither a concurrent commit nor a retry of an earlier one restores a destroyed session.
func destroyBeatsLateCommits(st *storeTest) {
	key := st.key()
	create := replica.Commit{Key: key, Create: true, Request: st.request(), Changes: set("a", "1")}
	stamp := st.do(create).Stamp
	var writers sync.WaitGroup
	for range 8 {
		writers.Go(func() {
			if err := untilDestroyed(func() (replica.Result, error) {
				return st.commit(replica.Commit{Key: key, Changes: set("a", "2")})
			}); err != nil {
				st.Errorf("commits until the session is destroyed: %v", err)
			}
		})
	}
	st.do(replica.Commit{Key: key, Destroy: true})
	writers.Wait()
	st.refused(replica.Commit{Key: key, If: stamp, Changes: set("a", "3")}, replica.ErrDestroyed)
	_, _ = st.commit(create) // the retry may succeed, because the commit once took effect
	st.gone(key, replica.ErrDestroyed)
}

// renew checks that the session continues under its new id with the changes of the same commit, and the old id is destroyed.
func renew(st *storeTest) {
	key, _ := st.create("a", "1", "b", "2")
	next := st.sibling(key)
	renewed := st.do(replica.Commit{Key: key, Renew: next.ID, Changes: set("b", "3")})
	if got := st.holds(next, "a", "1", "b", "3"); got.Session.Key != next || got.Stamp != renewed.Stamp {
		st.Errorf("renewed as %v with stamp %v, want %v with %v", got.Session.Key, got.Stamp, next, renewed.Stamp)
	}
	st.gone(key, replica.ErrDestroyed)
	st.refused(replica.Commit{Key: key, Changes: set("a", "x")}, replica.ErrDestroyed)
	st.refused(replica.Commit{Key: key, Create: true}, replica.ErrDestroyed)
	st.do(replica.Commit{Key: next, Changes: set("a", "4")})
	st.holds(next, "a", "4", "b", "3")
}

// renewInOneStep checks that once the old id is destroyed the new one exists.
func renewInOneStep(st *storeTest) {
	key, _ := st.create("a", "1")
	next := st.sibling(key)
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			if err := untilDestroyed(func() (replica.Result, error) { return st.load(replica.Load{Key: key}) }); err != nil {
				st.Errorf("loads until the old id is dead: %v", err)
			}
			if _, err := st.load(replica.Load{Key: next}); err != nil {
				st.Errorf("the old id is dead and the new one is %v", err)
			}
		})
	}
	st.do(replica.Commit{Key: key, Renew: next.ID})
	readers.Wait()
}

// renewRefused checks that a refused renewal changes neither id.
func renewRefused(st *storeTest) {
	key, created := st.create("a", "1")
	stamp := st.do(replica.Commit{Key: key, Changes: set("a", "2")}).Stamp
	next, taken, dead := st.sibling(key), st.sibling(key), st.sibling(key)
	st.do(replica.Commit{Key: taken, Create: true, Changes: set("t", "1")})
	st.do(replica.Commit{Key: dead, Destroy: true})

	st.refused(replica.Commit{Key: key, Renew: next.ID, If: created.Stamp}, replica.ErrChanged)
	st.refused(replica.Commit{Key: key, Renew: taken.ID, Changes: set("a", "x")}, replica.ErrExists)
	st.refused(replica.Commit{Key: key, Renew: dead.ID}, replica.ErrExists)
	st.refused(replica.Commit{Key: key, Renew: key.ID}, replica.ErrBadRequest)
	if got := st.holds(key, "a", "2"); got.Stamp != stamp {
		st.Errorf("stamp %v after renewals that were refused, want %v", got.Stamp, stamp)
	}
	st.gone(next, replica.ErrNotFound)
	st.holds(taken, "t", "1")
	st.gone(dead, replica.ErrDestroyed)
}

// retryTakesEffectOnce checks that a retry with the same request id gets the same reply and changes nothing.
func retryTakesEffectOnce(st *storeTest) {
	key := st.key()
	create := replica.Commit{Key: key, Create: true, Request: st.request(), Changes: set("n", "0")}
	first := replica.Commit{Key: key, Request: st.request(), Changes: set("n", "1")}
	second := replica.Commit{Key: key, Request: st.request(), Changes: set("n", "2")}
	var stamps []replica.Stamp
	for _, c := range []replica.Commit{create, first, second} {
		stamps = append(stamps, st.do(c).Stamp)
	}
	for i, c := range []replica.Commit{create, first, second} {
		if got := st.do(c); got.Stamp != stamps[i] || got.Copies < st.suite.Copies {
			st.Errorf("answer to retry %d = %+v, want stamp %v", i, got, stamps[i])
		}
	}
	if got := st.holds(key, "n", "2"); got.Stamp != stamps[2] {
		st.Errorf("stamp %v after retries, want %v", got.Stamp, stamps[2])
	}
	misused := replica.Commit{Key: st.sibling(key), Create: true, Request: first.Request}
	st.refused(misused, replica.ErrBadRequest)
	st.gone(misused.Key, replica.ErrNotFound)
}

// durability checks that the reply says how many nodes hold the commit, at least as many as were requested.
func durability(st *storeTest) {
	key, created := st.create()
	all := st.suite.Copies
	if all == 0 {
		all = created.Copies
	}
	if created.Copies != all || all < 1 {
		st.Errorf("%d copies of a new session, want %d", created.Copies, max(all, 1))
	}
	for _, want := range []struct {
		of    replica.Durability
		least int
	}{
		{replica.DurableAll, all}, {replica.DurableOne, min(2, all)}, {replica.DurableNone, 1},
	} {
		res := st.do(replica.Commit{Key: key, Durability: want.of, Changes: set("d", string('0'+rune(want.of)))})
		if res.Copies < want.least || res.Copies > all {
			st.Errorf("%d copies with durability %d, want %d to %d", res.Copies, want.of, want.least, all)
		}
		st.holds(key, "d", string('0'+rune(want.of)))
	}
}
