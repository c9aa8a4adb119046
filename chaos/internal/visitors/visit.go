package visitors

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/sessnode/sessnode/chaos/history"
	"github.com/sessnode/sessnode/chaos/internal/shell"
	"github.com/sessnode/sessnode/internal/sleep"
)

const (
	briefTurns = 6  // A brief visitor logs out with the sixth command after a login.
	endedMax   = 20 // endedMax limits the logouts of one visitor that are checked again.
)

// Visit lets the visitors use the application until ctx is done. Commands that are running then may finish.
func (c *Crowd) Visit(ctx context.Context, r Recorder) {
	spacing := time.Duration(float64(time.Second) / c.Rate)
	began, round := time.Now(), time.Duration(c.Count)*spacing
	var all sync.WaitGroup
	for i, v := range c.visitors {
		v.turns = i / briefEvery % briefTurns // The brief visitors do not all log out at once.
		all.Go(func() {
			// Each visitor keeps its place in the round, so that those whom a fault has held up do not stay in step.
			first := began.Add(time.Duration(i) * spacing)
			pause := time.Until(first)
			for sleep.For(ctx, pause) {
				visit{v, r, history.Visits}.takeTurn(context.WithoutCancel(ctx))
				pause = round - time.Since(first)%round
			}
		})
	}
	all.Wait()
}

// Finish checks every login and logout once more. It gives up when one request has kept failing for the time of patience.
func (c *Crowd) Finish(ctx context.Context, r Recorder, patience time.Duration) error {
	return c.each(ctx, func(v *visitor, ctx context.Context) error {
		usual, last := visit{v, r, history.Visits}, visit{v, r, history.LastVisits}
		steps := slices.Repeat([]func(context.Context) error{usual.checkLogout}, len(v.ended))
		if v.current == nil {
			steps = append(steps, usual.logIn)
		}
		for _, step := range append(steps, last.checkLogin) {
			if err := insist(ctx, patience, step); err != nil {
				return fmt.Errorf("the application does not answer %s after the faults: %w", v.name, err)
			}
		}
		return nil
	})
}

// insist repeats a step until it succeeds. It lets a running step finish, which would otherwise count as a failed request.
func insist(ctx context.Context, patience time.Duration, step func(context.Context) error) error {
	deadline := time.Now().Add(patience)
	for ctx.Err() == nil {
		err := step(context.WithoutCancel(ctx))
		if err == nil || time.Now().After(deadline) {
			return err
		}
		sleep.For(ctx, retryPause)
	}
	return context.Cause(ctx)
}

// visit records the commands of a visitor.
type visit struct {
	*visitor
	recorder Recorder
	workload string
}

// takeTurn runs the visitor's next command.
func (v visit) takeTurn(ctx context.Context) {
	v.turns++
	step := v.checkLogin
	switch {
	case v.current == nil:
		step = v.logIn
	case v.isBrief && v.turns >= briefTurns:
		step = v.leave
	case len(v.ended) > 0 && v.turns%2 == 0:
		step = v.checkLogout
	}
	_ = step(ctx) // The history has the error.
}

func (v visit) logIn(ctx context.Context) error {
	v.logins++
	_, after, err := v.record(ctx, logIn, login{number: v.logins})
	if err == nil {
		v.current, v.turns = &after, 0
	}
	return err
}

// checkLogin asks who is logged in. A visitor who is not recognized will log in again, so that the next fault has a login to lose.
func (v visit) checkLogin(ctx context.Context) error {
	names, after, err := v.record(ctx, askWho, *v.current)
	v.current = &after
	if err == nil && names != v.name {
		v.current = nil
	}
	return err
}

// leave gives up the current login. After a logout, it keeps the cookies from before, as a second tab or a thief would. A logout that has
// failed may or may not have ended the session, so it is not checked.
func (v visit) leave(ctx context.Context) error {
	before := v.current
	v.current = nil
	if v.Logout == "" {
		return nil
	}
	_, _, err := v.record(ctx, logOut, *before)
	if err == nil {
		v.ended = slices.Insert(v.ended[:min(len(v.ended), endedMax-1)], 0, before)
	}
	return err
}

// checkLogout sends the cookies of the next login that has ended.
func (v visit) checkLogout(ctx context.Context) error {
	_, _, err := v.record(ctx, askWho, *v.ended[0])
	if err == nil {
		v.ended = append(v.ended[1:], v.ended[0])
	}
	return err
}

// record runs a command as an operation of the history, and returns the visitors that -who has named.
func (v visit) record(ctx context.Context, kind history.Kind, l login) (names string, after login, err error) {
	id, err := v.recorder.Begin(history.Call{Client: v.name, Workload: v.workload, Kind: kind, Session: v.name, Attr: "login-" + strconv.Itoa(l.number)})
	if err != nil {
		return "", l, err
	}
	output, after, err := v.run(ctx, kind, l)
	answer := history.Answer{Outcome: history.OK}
	switch {
	case err != nil:
		answer = history.Answer{Outcome: history.Unknown, Error: flagOf[kind] + ": " + err.Error()}
	case kind == askWho:
		answer.Output = namesIn(output)
		if answer.Output == "" {
			answer.Error = "-who printed " + shell.Excerpt(output)
		}
	}
	v.recorder.End(id, answer)
	return answer.Output, after, err
}
