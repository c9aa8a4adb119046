package clienttest

import (
	"cmp"
	"crypto/rand"
	"errors"
	"maps"
	"testing"
	"time"

	"github.com/sessnode/sessnode/client"
	"github.com/sessnode/sessnode/replica"
)

// Applications that the suite uses.
const (
	suiteApp  = "suite"
	suiteApp2 = "suite-2"
)

// storeTest is one test of the suite with its store.
type storeTest struct {
	*testing.T
	suite Suite
	store client.Store
}

// key returns the key of a session that does not exist.
func (st *storeTest) key() replica.Key {
	st.Helper()
	id, err := replica.NewID(rand.Reader)
	if err != nil {
		st.Fatal(err)
	}
	return replica.Key{App: suiteApp, ID: id}
}

// sibling returns another key in the same slot.
func (st *storeTest) sibling(key replica.Key) replica.Key {
	st.Helper()
	id, err := replica.NewTaggedID(rand.Reader, replica.Tag(key.ID))
	if err != nil {
		st.Fatal(err)
	}
	return replica.Key{App: key.App, ID: id}
}

// request returns a new request id.
func (st *storeTest) request() replica.RequestID {
	st.Helper()
	id, err := replica.NewRequestID(rand.Reader)
	if err != nil {
		st.Fatal(err)
	}
	return id
}

func (st *storeTest) load(l replica.Load) (replica.Result, error) {
	st.Helper()
	return st.answer(st.store.Load(st.Context(), &l))
}

func (st *storeTest) commit(c replica.Commit) (replica.Result, error) {
	st.Helper()
	return st.answer(st.store.Commit(st.Context(), &c))
}

// answer returns a rejection as an error, whether the store reports it in the Result or in the error. A strict suite requires both.
func (st *storeTest) answer(res replica.Result, err error) (replica.Result, error) {
	st.Helper()
	if st.suite.Strict && !isOneRefusal(&res, err) {
		st.Errorf("the store refuses with status %d in the Result and error %v, want one status in both", res.Status, err)
	}
	return res, cmp.Or(err, res.Err())
}

// isOneRefusal reports whether a Result and an error carry the same status, or neither has one.
func isOneRefusal(res *replica.Result, err error) bool {
	if res.Status == replica.StatusOK {
		_, refuses := errors.AsType[replica.Status](err)
		return !refuses
	}
	return errors.Is(err, res.Status)
}

// do makes a commit that must succeed.
func (st *storeTest) do(c replica.Commit) replica.Result {
	st.Helper()
	res, err := st.commit(c)
	if err != nil {
		st.Fatalf("commit %+v: %v", c, err)
	}
	return res
}

// create creates a session with attributes given as name, value, name, value.
func (st *storeTest) create(attrs ...string) (replica.Key, replica.Result) {
	st.Helper()
	key := st.key()
	return key, st.do(replica.Commit{Key: key, Create: true, Changes: set(attrs...)})
}

// set returns changes given as name, value, name, value.
func set(attrs ...string) []replica.Change {
	var changes []replica.Change
	for i := 0; i < len(attrs); i += 2 {
		changes = append(changes, replica.Change{Name: attrs[i], Value: []byte(attrs[i+1])})
	}
	return changes
}

// refused makes a commit that must fail with an error.
func (st *storeTest) refused(c replica.Commit, want error) {
	st.Helper()
	if _, err := st.commit(c); !errors.Is(err, want) {
		st.Errorf("commit = %v, want %v", err, want)
	}
}

// gone makes a load that must fail with an error.
func (st *storeTest) gone(key replica.Key, want error) {
	st.Helper()
	if _, err := st.load(replica.Load{Key: key}); !errors.Is(err, want) {
		st.Errorf("load = %v, want %v", err, want)
	}
}

// holds loads a session that must have exactly these attributes, given as name, value, name, value.
func (st *storeTest) holds(key replica.Key, attrs ...string) replica.Result {
	st.Helper()
	res, err := st.load(replica.Load{Key: key})
	if err != nil || res.Session == nil {
		st.Fatalf("load = %+v, %v", res, err)
	}
	want := map[string]string{}
	for _, ch := range set(attrs...) {
		want[ch.Name] = string(ch.Value)
	}
	if got := contents(res.Session); !maps.Equal(got, want) {
		st.Errorf("session holds %q, want %q", got, want)
	}
	return res
}

// contents returns a session's attributes.
func contents(s *replica.Session) map[string]string {
	m := map[string]string{}
	for _, a := range s.Attrs {
		if v, ok := s.Get(a.Name); ok {
			m[a.Name] = string(v)
		}
	}
	return m
}

// retryTimeout bounds retries, so that a broken store does not block the tests.
const retryTimeout = 5 * time.Second

var errRetryTimeout = errors.New("no success within five seconds")

// retry calls ask until it is done or fails. It sleeps in between, so that virtual time passes.
func retry(ask func() (done bool, err error)) error {
	for end := time.Now().Add(retryTimeout); time.Now().Before(end); time.Sleep(50 * time.Microsecond) {
		if done, err := ask(); done || err != nil {
			return err
		}
	}
	return errRetryTimeout
}

// untilDestroyed calls ask until it returns ErrDestroyed. Any other error is returned.
func untilDestroyed(ask func() (replica.Result, error)) error {
	return retry(func() (bool, error) {
		if _, err := ask(); !errors.Is(err, replica.ErrDestroyed) {
			return false, err
		}
		return true, nil
	})
}
