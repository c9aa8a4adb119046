package bench

import (
	"context"
	"fmt"
	"math"
	"time"
)

// Parameters of the scenario.
const (
	overloadClients  = 4
	overloadSessions = 24_000
	overloadCallers  = 128 // per client, while the peak is measured
	peakWarmUp       = time.Second
	peakWindow       = 4 * time.Second
	overloadWindow   = 10 * time.Second
	overloadPause    = 2 * time.Second // after each rate
	callerTimeout    = time.Second     // later answers do not count for the goodput
	goodputMin       = 0.8             // goodputMin is the share of the peak that must succeed at any higher rate.
	recoveredMin     = 0.95            // recoveredMin is the share of the offered rate that must succeed after the overload.
)

func overload() Scenario {
	return Scenario{
		Name: "overload", Title: "Overload", nodes: 3, run: runOverload,
		Text: `Three nodes and four clients. The peak is the rate that 512 callers reach at full speed. An open-loop load then offers 0.5,
1, 2 and 4 times the peak for ten seconds each, with the peak measured again before each step, and finally half the peak
again. Callers give up after a second; goodput counts the requests answered within that time. The clients compete with the
nodes for the CPUs, so the rate that they actually offered is shown too.`,
	}
}

func runOverload(ctx context.Context, s *stage) error {
	if err := s.fillAnywhere(ctx, overloadSessions, 100); err != nil {
		return err
	}
	c, err := s.splitLoad(ctx)
	if err != nil {
		return err
	}
	defer c.close()
	began, peak := time.Now(), 0.0
	for _, times := range []float64{0.5, 1, 2, 4} {
		if peak, err = c.peak(ctx, overloadCallers); err != nil {
			return err
		}
		if err := s.measureRate(ctx, c, peak, times); err != nil {
			return err
		}
	}
	again, made, _, err := c.openLoop(ctx, int(peak/2))
	if err != nil {
		return err
	}
	s.result.atLeast("goodput at half the peak again, over what is offered", hundredths(again/made), "", recoveredMin)
	s.result.none("slots that changed their primary", primaryChanges(s.watch.since(began)))
	return s.reportErrors(ctx, c)
}

// measureRate measures the goodput at one rate and adds its figures.
func (s *stage) measureRate(ctx context.Context, c loadGroup, peak, times float64) error {
	rate := int(peak * times)
	s.Say("%d requests per second, %g times the peak", rate, times)
	failed := c.failed()
	good, made, took, err := c.openLoop(ctx, rate)
	if err != nil {
		return err
	}
	s.Say("  %.0f per second answered in time, %.2f of the peak; %d answered, half of them in %v, %d refused",
		good, good/peak, len(took), percentile(took, 0.5).Round(time.Millisecond), c.failed()-failed)
	at := fmt.Sprintf("at %g times the peak", times)
	s.result.show("peak, before requests "+at, math.Round(peak), "requests/s")
	s.result.show("goodput "+at, math.Round(good), "requests/s")
	if share := hundredths(good / peak); times > 1 {
		s.result.atLeast("goodput "+at+", over the peak", share, "", goodputMin)
	} else {
		s.result.show("goodput "+at+", over the peak", share, "")
	}
	s.result.show("requests really made "+at+", over the peak", hundredths(made/peak), "")
	s.result.show("latency of those answered "+at+", p99", ms(percentile(took, 0.99)), "ms")
	return wait(ctx, overloadPause)
}

// reportErrors adds the counts of errors. Refusals are expected here.
func (s *stage) reportErrors(ctx context.Context, c loadGroup) error {
	s.Say("reading every session once more")
	wrong, unread := 0, 0
	for _, l := range c {
		before := l.errors.Counts()
		if err := l.verify(ctx); err != nil {
			return err
		}
		after := l.errors.Counts()
		unread += after.Failed - before.Failed
		wrong += after.Wrong
		s.result.Faults = append(s.result.Faults, after.Faults[:min(len(after.Faults), 2)]...)
	}
	s.result.none("sessions that could not be read at the end", unread)
	s.result.none("answers lost, stale or wrong", wrong)
	return nil
}
