package pages

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sessnode/sessnode/bench/peers/report"
	"github.com/sessnode/sessnode/bench/peers/stand"
)

// The stores, which are the modes of the results.
const (
	Redis    = "redis"
	Sessnode = "proxy"
)

// stores has the product and the variant of each store.
var stores = []struct {
	name, product string
	variant       stand.Variant
}{
	{Redis, "redis", stand.Variant{}},
	{Sessnode, "front", stand.Variant{Proxy: true, Libraries: libraries}},
}

// HalfLoad returns the workload in which an application gets the same rate on both stores: half of what the slower one can serve.
func HalfLoad(app string) string { return app + "-half" }

// Plan says how much to measure.
type Plan struct {
	Dir      string // Dir is for logs and sockets, and must exist.
	Sessnode string // Sessnode is the absolute path of the binary.
	Profiles string // Profiles is a directory for the CPU profiles of sessnode, or empty.
	Sessions int
	Warm     time.Duration // Warm is how long each site has the load before it is measured.
	Turns    int
	Span     time.Duration // Span is the length of a turn.
	Say      func(format string, args ...any)
}

// Run measures all applications on both stores.
func (p Plan) Run(ctx context.Context, results *report.Results) error {
	var stands []stand.Stand
	for _, store := range stores {
		dir, err := os.MkdirTemp(p.Dir, store.name)
		if err != nil {
			return err
		}
		products := stand.Products()
		product := products[slices.IndexFunc(products, func(p stand.Product) bool { return p.Name == store.product })]
		s, err := product.Stand(stand.Options{
			Dir: dir, Sessnode: p.Sessnode, Storage: stand.InMemory, Variant: store.variant, Profiles: p.Profiles != "",
		})
		if err != nil {
			return err
		}
		defer s.End()
		if err := s.Begin(ctx); err != nil {
			return fmt.Errorf("start %s: %w", product.Title, err)
		}
		stands = append(stands, s)
	}
	for i, a := range apps {
		p.Say("%s, %d of %d", a.Text, i+1, len(apps))
		if err := p.compare(ctx, a, stands, results); err != nil {
			return fmt.Errorf("%s: %w", a.Name, err)
		}
	}
	return nil
}

// compare runs an application on each store at the same time. They get the load in turns, so that changes in the machine's speed affect
// both alike.
func (p Plan) compare(ctx context.Context, a app, stands []stand.Stand, results *report.Results) error {
	sites := make([]site, len(stands))
	for i := range sites {
		s := &sites[i]
		s.store = stands[i]
		defer s.close(ctx)
		err := s.open(ctx, p, a)
		if err == nil {
			_, err = s.turn(ctx, p.Warm, 0)
		}
		if err != nil {
			return fmt.Errorf("on %s: %w", stores[i].name, err)
		}
	}
	if err := p.alternate(ctx, sites, a.Name, 0, results); err != nil {
		return err
	}
	slower := min(results.Modes[Redis][a.Name][report.Rate], results.Modes[Sessnode][a.Name][report.Rate])
	if err := p.alternate(ctx, sites, HalfLoad(a.Name), slower/2, results); err != nil {
		return err
	}
	return p.profile(ctx, sites, a.Name)
}

// profileSpan is the length of the turn in which a store is profiled.
const profileSpan = 5 * time.Second

// profile takes the CPU profiles that the plan asks for, in a turn of their own.
func (p Plan) profile(ctx context.Context, sites []site, name string) (err error) {
	for i := range sites {
		if servers, ok := sites[i].store.(stand.Profiler); ok && p.Profiles != "" {
			profiled := make(chan error, 1)
			go func() { profiled <- servers.Profile(ctx, filepath.Join(p.Profiles, name), profileSpan) }()
			_, failed := sites[i].turn(ctx, profileSpan, 0)
			err = errors.Join(err, failed, <-profiled)
		}
	}
	return err
}

// alternate measures one workload on all sites.
func (p Plan) alternate(ctx context.Context, sites []site, workload string, rate float64, results *report.Results) error {
	for turn := range p.Turns * len(sites) {
		i := turn % len(sites)
		f, err := sites[i].turn(ctx, p.Span, rate)
		if err != nil {
			return fmt.Errorf("on %s: %w", stores[i].name, err)
		}
		results.Add(stores[i].name, workload, f)
	}
	for _, store := range stores {
		f := results.Modes[store.name][workload]
		p.Say("  %-18s %-6s %6.0f/s  p50 %6.0f us  p99 %6.0f us  store %4.0f us",
			workload, store.name, f[report.Rate], f[report.P50], f[report.P99], f[report.ServerCPU])
	}
	return nil
}
