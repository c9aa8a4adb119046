package report

import (
	"math"
	"slices"
	"strconv"

	"github.com/sessnode/sessnode/bench/peers/internal/format"
)

// Target is the goal for a figure, or for a ratio of two.
type Target struct {
	Name     string
	AtMost   bool // otherwise at least
	Limit    float64
	Moonshot float64 // stretch goal; zero for none
	Unit     string
	value    func(r *Results) (float64, bool)
}

// Verdict says whether a target was met.
type Verdict string

// The verdicts.
const (
	Met      Verdict = "met"
	Moonshot Verdict = "moonshot"
	Missed   Verdict = "missed"
	Absent   Verdict = "not measured"
)

// Judgement is a target and what was measured.
type Judgement struct {
	Target  Target
	Value   float64
	Verdict Verdict
}

// Judge compares results with all targets.
func (r *Results) Judge() []Judgement {
	return r.judge(slices.Concat(siteTargets(), targets(), managerTargets()))
}

func (r *Results) judge(targets []Target) []Judgement {
	var all []Judgement
	for _, t := range targets {
		value, ok := t.value(r)
		all = append(all, Judgement{t, value, t.verdict(value, ok)})
	}
	return all
}

// MissedTargets returns the targets that were measured and missed.
func (r *Results) MissedTargets() []Judgement {
	return slices.DeleteFunc(r.Judge(), func(j Judgement) bool { return j.Verdict != Missed })
}

func (t Target) verdict(value float64, measured bool) Verdict {
	switch {
	case !measured || math.IsNaN(value):
		return Absent
	case !t.keeps(value, t.Limit):
		return Missed
	case t.Moonshot != 0 && t.keeps(value, t.Moonshot):
		return Moonshot
	}
	return Met
}

func (t Target) keeps(value, limit float64) bool {
	if t.AtMost {
		return value <= limit
	}
	return value >= limit
}

// Asked formats the target.
func (t Target) Asked() string {
	sign := "≥ "
	if t.AtMost {
		sign = "≤ "
	}
	return sign + number(t.Limit) + t.Unit
}

// Measured formats the measured value.
func (j Judgement) Measured() string {
	if j.Verdict == Absent {
		return "–"
	}
	return number(j.Value) + j.Target.Unit
}

// number formats a value with three significant digits.
func number(v float64) string {
	if math.Abs(v) >= 100 {
		return format.Whole(v)
	}
	return strconv.FormatFloat(v, 'g', 3, 64)
}

// least returns a target under which a figure in one mode is at least limit times that in the other.
func least(name, mode, other, workload, figure string, limit, moonshot float64) Target {
	return Target{Name: name, Limit: limit, Moonshot: moonshot, Unit: " ×", value: ratio(mode, other, workload, figure)}
}

// most is like least, with an upper limit.
func most(name, mode, other, workload, figure string, limit, moonshot float64) Target {
	t := least(name, mode, other, workload, figure, limit, moonshot)
	t.AtMost = true
	return t
}

// bound returns an upper limit for a figure itself, after division by scale.
func bound(name, mode, workload, figure string, limit, moonshot, scale float64, unit string) Target {
	return Target{Name: name, AtMost: true, Limit: limit, Moonshot: moonshot, Unit: unit, value: func(r *Results) (float64, bool) {
		v, ok := r.Get(mode, workload, figure)
		return v / scale, ok
	}}
}

// ratio divides a figure by that of another mode. The other mode "redis" stands for the faster of Redis and Valkey.
func ratio(mode, other, workload, figure string) func(*Results) (float64, bool) {
	return func(r *Results) (float64, bool) {
		base := other
		if other == "redis" {
			base = r.rival(workload)
		}
		return quotient(place{mode, workload, figure}, place{base, workload, figure})(r)
	}
}

// spread returns a target for the ratio of two figures of one workload.
func spread(name, mode, workload, figure, base string, limit float64) Target {
	return Target{Name: name, AtMost: true, Limit: limit, Unit: " ×", value: quotient(place{mode, workload, figure}, place{mode, workload, base})}
}

// place names one figure of the results.
type place struct{ mode, workload, figure string }

// quotient divides one figure by another. It counts as not measured if either is missing, or the divisor is zero.
func quotient(dividend, divisor place) func(*Results) (float64, bool) {
	return func(r *Results) (float64, bool) {
		a, okA := r.Get(dividend.mode, dividend.workload, dividend.figure)
		b, okB := r.Get(divisor.mode, divisor.workload, divisor.figure)
		return a / b, okA && okB && b != 0
	}
}
