package bench

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sessnode/sessnode/bench/internal/loadgen"
)

// contest compares the throughput of a workload with and without a feature.
type contest struct {
	name, feature string
	unit          string // unit is what the workload counts, such as "request".
	rounds        int
	rateMin       float64 // rateMin is the target, relative to the throughput without the feature.
	with, without turnFunc
}

// turnFunc runs a workload at full speed. It returns the operations per second, and the nodes' CPU time for each.
type turnFunc func(ctx context.Context) (rate, cpuSeconds float64, err error)

// alternate gives both sides turns, and returns the median rate with the feature. They swap places after each round, so that a machine
// that gets slower or faster favors neither.
func (s *stage) alternate(ctx context.Context, c contest) (float64, error) {
	var withRates, plainRates, rateRatios, timeRatios []float64
	turns := [2]turnFunc{c.with, c.without}
	for round := range c.rounds {
		var rates, times [2]float64
		for _, i := range []int{round % 2, 1 - round%2} {
			var err error
			if rates[i], times[i], err = turns[i](ctx); err != nil {
				return 0, err
			}
			if rates[i] == 0 {
				return 0, errors.New(c.name + ": no request succeeded in a turn")
			}
		}
		s.Say("%s: %.0f %ss per second with %s, %.0f without", c.name, rates[0], c.unit, c.feature, rates[1])
		withRates, plainRates, rateRatios = append(withRates, rates[0]), append(plainRates, rates[1]), append(rateRatios, rates[0]/rates[1])
		if times[1] > 0 { // Not every system reports CPU time.
			timeRatios = append(timeRatios, times[0]/times[1])
		}
	}
	median := func(values []float64) float64 { return percentile(slices.Sorted(slices.Values(values)), 0.5) }
	s.result.show(c.name+", without "+c.feature, math.Round(median(plainRates)), c.unit+"s/s")
	s.result.show(c.name+", with "+c.feature, math.Round(median(withRates)), c.unit+"s/s")
	s.result.atLeast(c.name+", throughput over that without", hundredths(median(rateRatios)), "", c.rateMin)
	if len(timeRatios) > 0 {
		s.result.show(c.name+", the nodes' CPU time per "+c.unit+" over that without", hundredths(median(timeRatios)), "")
	}
	return median(withRates), nil
}

// turn returns a closed loop that lasts for span. newCaller returns the function that makes a caller's i-th operation and reports whether
// it succeeded. drain may be nil. Otherwise it waits for work that the operations have left behind, and its time counts too.
func (s *stage) turn(span time.Duration, newCaller func(caller int) func(i int) bool, drain func(context.Context) error) turnFunc {
	return func(ctx context.Context) (rate, cpuSeconds float64, err error) {
		calling, stop := context.WithTimeout(ctx, span)
		defer stop()
		began, before := time.Now(), s.nodesTime()
		var answered atomic.Int64
		loadgen.Closed(calling, workers, func(caller int) func(int) {
			request := newCaller(caller)
			return func(i int) {
				if request(i) {
					answered.Add(1)
				}
			}
		})
		if drain != nil {
			if err := drain(ctx); err != nil {
				return 0, 0, err
			}
		}
		count := float64(answered.Load())
		return count / time.Since(began).Seconds(), (s.nodesTime() - before) / count, ctx.Err()
	}
}
