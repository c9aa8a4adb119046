package rounds

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sessnode/sessnode/bench/internal/meter"
	"github.com/sessnode/sessnode/bench/peers/load"
	"github.com/sessnode/sessnode/bench/peers/report"
	"github.com/sessnode/sessnode/bench/peers/stand"
)

// sessionCounts are the session counts measured besides the usual one, with sessions of 1 KiB.
var sessionCounts = []int{100_000, 1_000_000}

func sessionsName(count int) string {
	if count == 1_000_000 {
		return report.Million
	}
	return fmt.Sprintf("sessions-%d", count)
}

func openName(count int) string { return sessionsName(count) + "-open" }

func sessionsLabels() (labels []report.Label) {
	for _, n := range sessionCounts {
		labels = append(labels, report.Label{Name: sessionsName(n), Text: fmt.Sprintf("%d sessions of 1 KiB, change an attribute of 8 bytes; 64 callers", n)})
		labels = append(labels, report.Label{Name: openName(n), Text: fmt.Sprintf("the same at %d requests/s", fixedRate)})
	}
	return labels
}

// sessions measures requests among many sessions, with embedded nodes and with daemons. It also measures GC pauses.
func (p Plan) sessions(ctx context.Context, keep Keep) error {
	for _, m := range []Mode{
		{Name: "embedded", Product: "embedded", Turn: load.Routed},
		{Name: "remote", Product: "remote", Turn: load.Alternate},
	} {
		for _, n := range sessionCounts {
			asked := p.wants(sessionsName(n)) || p.wants(openName(n))
			if !asked || !slices.Contains(p.Products, m.Product) {
				continue
			}
			p.Say("%d sessions, %s", n, m.Name)
			if err := p.amongMany(ctx, m, n, keep); err != nil {
				return fmt.Errorf("%d sessions, %s: %w", n, m.Name, err)
			}
		}
	}
	return nil
}

func (p Plan) amongMany(ctx context.Context, m Mode, n int, keep Keep) error {
	return p.on(ctx, m.Product, stand.Options{Profiles: true}, chattyPool, load.Chatty, n, func(s *site) error {
		w := Workload{Name: sessionsName(n), Kind: load.KindCart, Pool: chattyPool, Callers: 64, Share: 2}
		f, err := s.measure(ctx, m, w, 0)
		if err != nil {
			return err
		}
		nodes := s.holders()
		f[report.ResidentBytes] = meter.ResidentBytes(nodes...) / float64(2*n)
		open := fixed(openName(n)) // its latency shows how long a node's background work holds up requests
		open.Pool, open.Share = chattyPool, 5
		if err := s.measureAndKeep(ctx, m, open, fixedRate, keep); err != nil {
			return err
		}
		if err := s.pauses(ctx, m, len(nodes), f); err != nil {
			return fmt.Errorf("GC pauses: %w", err)
		}
		keep(m.Name, w.Name, f)
		return nil
	})
}

// collectFor is how long the garbage collector runs in each node.
const collectFor = 20 * time.Second

// pauses runs the garbage collector of one node after the other, at a fixed rate of requests, and keeps the longest of their pauses. The
// rate leaves CPUs idle: otherwise the kernel's scheduling would count as a pause.
func (s *site) pauses(ctx context.Context, m Mode, nodes int, f report.Figures) error {
	w := fixed("collecting")
	w.Pool, w.Share = chattyPool, float64(collectFor)*float64(nodes)/float64(s.plan.Span)
	made := make(chan error, 1)
	go func() {
		_, err := s.measure(ctx, m, w, fixedRate)
		made <- err
	}()
	var err error
	for i := range nodes {
		var p load.Pauses
		if p, err = s.collect(ctx, i); err != nil || ctx.Err() != nil {
			break
		}
		s.plan.Say("  node %d: %d pauses, median %.3f ms, p99 %.3f ms", i+1, p.Count, p.Median*1e3, p.P99*1e3)
		f[report.PauseP50], f[report.PauseP99] = max(f[report.PauseP50], p.Median*1e6), max(f[report.PauseP99], p.P99*1e6)
	}
	return errors.Join(err, <-made)
}

// collect makes the i-th node's process collect garbage for collectFor.
func (s *site) collect(ctx context.Context, i int) (load.Pauses, error) {
	if daemons, ok := s.stand.(stand.Collector); ok && len(s.stand.Processes()) > 0 {
		return daemons.Collect(ctx, i, collectFor)
	}
	p, err := ask[load.Pauses](s.generators.only(i), "Collect", same(collectFor))
	if err != nil {
		return load.Pauses{}, err
	}
	return p[0], nil
}
