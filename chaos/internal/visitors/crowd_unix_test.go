//go:build unix

package visitors

import (
	"cmp"
	"os"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/sessnode/sessnode/chaos/check"
	"github.com/sessnode/sessnode/chaos/history"
	"github.com/sessnode/sessnode/chaos/internal/shell"
)

// The application of these tests has a file for each session, and answers while their directory exists.
const (
	request    = `cd "$STORE" || exit; read id <"$JAR"; `
	loginLine  = request + `echo $VISITOR >$$.live; echo $$ >"$JAR"`
	whoLine    = request + `echo "Hello, $(cat $id.live || echo stranger)!"`
	logoutLine = request + `mv $id.live $id.ended; rm "$JAR"`
)

// rehearse runs the steps before the first fault, with working commands where conf has none.
func rehearse(t *testing.T, conf Config) (*Crowd, error) {
	t.Helper()
	dir := t.TempDir()
	c := New(Config{
		Login: cmp.Or(conf.Login, loginLine), Who: cmp.Or(conf.Who, whoLine), Logout: cmp.Or(conf.Logout, logoutLine),
		Env: append(os.Environ(), "STORE="+dir+"/store"), Dir: dir, Count: 3, Timeout: cmp.Or(conf.Timeout, time.Minute),
	})
	if err := c.CheckErrors(t.Context()); err != nil {
		return nil, err
	}
	mustRun(t, c, `mkdir "$STORE"`)
	if err := c.LogIn(t.Context()); err != nil {
		return nil, err
	}
	return c, c.CheckAnswers(t.Context())
}

func mustRun(t *testing.T, c *Crowd, line string) {
	t.Helper()
	if _, err := shell.Run(t.Context(), line, c.Env, time.Minute); err != nil {
		t.Fatal(err)
	}
}

func TestCommandsThatCheckNothingAreRefused(t *testing.T) {
	for want, conf := range map[string]Config{
		"-who succeeds before the application has started":   {Who: "(" + whoLine + ") | cat"},
		"-login succeeds before the application has started": {Login: "true"},
		"-who prints visitor001 without a login":             {Who: request + "echo $VISITOR"},
		"-who fails without a login":                         {Who: request + "cat $id.live"},
		"-who hangs: it did not end within 10ms":             {Who: "sleep 60", Timeout: 10 * time.Millisecond},
		`-who prints "ok"`:                                   {Who: request + "echo ok"},
		"-login fails for visitor002":                        {Login: loginLine + "; test $VISITOR != visitor002"},
		"still work after -logout":                           {Logout: request + `rm "$JAR"`},
	} {
		if _, err := rehearse(t, conf); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestWhatVisitorsNotice(t *testing.T) {
	for _, test := range []struct {
		name, fault, repair string
		want                check.Visitors
		wantVerdicts        string
	}{
		{"nothing", ":", ":", check.Visitors{}, "ok ok ok"},
		{"lost sessions", `rm "$STORE"/*`, ":", check.Visitors{LoggedOut: 3}, "violated ok ok"},
		{"mixed sessions", `for f in "$STORE"/*.live; do echo Visitor002 >"$f"; done`, ":", check.Visitors{Mistaken: 2}, "ok violated ok"},
		{"an old copy", `cd "$STORE"; for f in *.ended; do mv $f ${f%.*}.live; done`, ":", check.Visitors{LogoutsUndone: 1}, "ok ok violated"},
		{"errors", `mv "$STORE" "$STORE.away"`, `mv "$STORE.away" "$STORE"`, check.Visitors{Failed: 6}, "ok ok ok"},
	} {
		t.Run(test.name, func(t *testing.T) {
			judge := play(t, test.repair, fault{test.fault, 2})
			faults := judge.Availability().Faults
			if got := *faults[0].Visitors; got != (check.Visitors{Requests: got.Requests}) {
				t.Errorf("the earlier fault is blamed for %+v", got)
			}
			got := *faults[1].Visitors
			if (got.FailedFor > 0) != (got.Failed > 0) {
				t.Errorf("%d requests failed for %v", got.Failed, got.FailedFor)
			}
			got.Requests, got.FailedFor = 0, 0
			if diff := gocmp.Diff(test.want, got); diff != "" {
				t.Error(diff)
			}
			var verdicts []string
			for _, v := range judge.All() {
				verdicts = append(verdicts, string(v.Result))
			}
			if got := strings.Join(verdicts, " "); got != test.wantVerdicts {
				t.Errorf("got %s, want %s", got, test.wantVerdicts)
			}
		})
	}
}

func TestAnApplicationThatNeverRecoversDoesNotPass(t *testing.T) {
	if got := play(t, ":", fault{`rm -r "$STORE"`, 2}).All()[0]; got.Result != check.Undecided {
		t.Errorf("got %v", &got)
	}
}

// Nobody comes by between the fault that loses the sessions and a harmless one.
func TestLogoutsThatAreNoticedLateHaveNoSureCause(t *testing.T) {
	faults := play(t, ":", fault{`rm "$STORE"/*`, 0}, fault{":", 2}).Availability().Faults
	if got := *faults[2].Visitors; got.LoggedOut != 3 || got.MayBeEarlier != 3 {
		t.Errorf("got %+v, want three logouts that an earlier fault may have caused", got)
	}
}

// fault is a command line, after which each visitor takes some turns.
type fault struct {
	line  string
	turns int
}

// play records a harmless fault, in which one visitor logs out and in again, and then the given ones.
func play(t *testing.T, repair string, faults ...fault) *check.Judge {
	t.Helper()
	c, err := rehearse(t, Config{})
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	now := func() time.Duration { return time.Since(began) }
	r := history.NewRecorder(history.Run{App: true, Copies: 2}, now, 0)
	for _, f := range append([]fault{{":", briefTurns + 1}}, faults...) {
		from := now()
		mustRun(t, c, f.line)
		if err := r.Fault(history.Fault{Kind: history.Pause, From: from, Until: now()}); err != nil {
			t.Fatal(err)
		}
		for i := range f.turns * c.Count {
			visit{c.visitors[i%c.Count], r, history.Visits}.takeTurn(t.Context())
		}
	}
	mustRun(t, c, repair)
	t.Log(c.Finish(t.Context(), r, 0))
	judge, err := check.New(r.History(), check.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	return judge
}
