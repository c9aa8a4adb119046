package rounds

import (
	"context"
	"fmt"
	"time"

	"github.com/sessnode/sessnode/bench/peers/load"
	"github.com/sessnode/sessnode/bench/peers/report"
	"github.com/sessnode/sessnode/bench/peers/stand"
)

// generatorsAlone measures the generators' own cost, which every other row includes.
var generatorsAlone = Mode{Name: "generators", Product: stand.None.Name, Turn: load.Alternate, Title: "the generators alone, without a server"}

// dueCallers is enough callers for the highest rate at a latency of 25 ms.
const dueCallers = 256

// DueLabels returns the workloads of PartDue, which share a table and so have no text.
func DueLabels() (labels []report.Label) {
	for _, rate := range report.DueRates {
		labels = append(labels, report.Label{Name: report.Due(rate)})
	}
	return labels
}

// due measures small changes at fixed rates, from idle upwards. This is the typical load of a session store.
func (p Plan) due(ctx context.Context, keep Keep) error {
	modes := append([]Mode{generatorsAlone}, p.compared()...)
	for round := range p.Rounds {
		for _, m := range modes {
			p.Say("changes at fixed rates, round %d of %d: %s", round+1, p.Rounds, m.Title)
			if err := p.dueTo(ctx, m, keep); err != nil {
				return fmt.Errorf("%s: %w", m.Name, err)
			}
		}
	}
	return nil
}

func (p Plan) dueTo(ctx context.Context, m Mode, keep Keep) error {
	return p.on(ctx, m.Product, stand.Options{}, smallPool, load.Small, p.Sessions, func(s *site) error {
		if err := s.generators.warm(m); err != nil {
			return err
		}
		for _, rate := range report.DueRates {
			if rate == 0 && m.Name == generatorsAlone.Name || !p.wants(report.Due(rate)) {
				continue
			}
			f, err := s.dueAt(ctx, m, rate)
			if err != nil {
				return err
			}
			keep(m.Name, report.Due(rate), f)
			p.Say("  %-16s %6d/s  p50 %5.0f  p99 %6.0f us  servers %6.1f  clients %6.1f ms/s", m.Name, rate, f[report.P50], f[report.P99], f[report.ServersCPU], f[report.ClientsCPU])
		}
		return s.verify(ctx)
	})
}

const (
	idleSettle = 45 * time.Second // nodes serialize sessions up to 35 s after their last use
	idleSpan   = 10 * time.Second // covers the work that an idle node does every few seconds
)

// dueAt measures one rate; nothing is requested at rate 0.
func (s *site) dueAt(ctx context.Context, m Mode, rate int) (report.Figures, error) {
	if rate == 0 {
		if err := wait(ctx, idleSettle); err != nil {
			return nil, err
		}
		before := s.used()
		err := wait(ctx, idleSpan)
		return cpuShares(s.used().minus(before), idleSpan.Seconds()), err
	}
	job := load.Job{Kind: load.KindWrite, Pool: smallPool, Turn: m.Turn, Rate: float64(rate) / float64(len(s.generators.lines))}
	counts, used, err := s.runAll(ctx, s.generators, dueCallers, job, s.plan.Warm, s.plan.Span)
	for _, fault := range counts.Faults {
		s.plan.Say("  ! %s at %d/s: %s", m.Name, rate, fault)
	}
	f := cpuShares(used, counts.Seconds)
	all := figures(counts, used)
	for _, name := range []string{report.Rate, report.P50, report.P99, report.Failed, report.Wrong, report.Short, report.Others} {
		f[name] = all[name]
	}
	return f, err
}

func cpuShares(used usage, seconds float64) report.Figures {
	return report.Figures{report.ServersCPU: used.servers * 1e3 / seconds, report.ClientsCPU: used.clients * 1e3 / seconds}
}
