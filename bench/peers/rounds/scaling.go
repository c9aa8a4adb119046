package rounds

import (
	"context"
	"fmt"
	"slices"

	"github.com/sessnode/sessnode/bench/peers/load"
	"github.com/sessnode/sessnode/bench/peers/report"
	"github.com/sessnode/sessnode/bench/peers/stand"
	"github.com/sessnode/sessnode/replica"
)

// fixedRate is the load, in requests per second, when costs per request are compared: low enough for fifteen nodes on two cores.
const fixedRate = 1500

// fixed returns a workload at that rate.
func fixed(name string) Workload {
	return Workload{Name: name, Kind: load.KindCart, Pool: cartPool, Callers: 256, Share: 1}
}

// remote is the mode in which sessnode is scaled.
var remote = Mode{Name: "remote", Product: "remote", Turn: load.Alternate}

// on calls do with a running product that has the sessions of one pool.
func (p Plan) on(ctx context.Context, name string, opt stand.Options, pool string, shape load.Shape, sessions int, do func(*site) error) error {
	s, end, err := p.begin(ctx, productNamed(name), opt)
	defer end()
	if err != nil {
		return err
	}
	if err := s.generators.fill(pool, shape, sessions); err != nil {
		return err
	}
	return do(s)
}

func productNamed(name string) stand.Product {
	products := append(stand.Products(), stand.None)
	return products[slices.IndexFunc(products, func(s stand.Product) bool { return s.Name == name })]
}

// measure runs one workload and prints its figures.
func (s *site) measure(ctx context.Context, m Mode, w Workload, rate float64) (report.Figures, error) {
	f, err := s.run(ctx, m, w, rate)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", w.Name, err)
	}
	s.plan.Say("  %-16s %-16s %s", m.Name, w.Name, f)
	return f, nil
}

// measureAndKeep measures a workload at a fixed rate or, if that is zero, in a closed loop.
func (s *site) measureAndKeep(ctx context.Context, m Mode, w Workload, rate float64, keep Keep) error {
	f, err := s.measure(ctx, m, w, rate)
	if err == nil {
		keep(m.Name, w.Name, f)
	}
	return err
}

// nodeCounts are those that scaling is measured with.
var nodeCounts = []int{3, 5, 9, 15}

func nodesLabels() (labels []report.Label) {
	for _, n := range nodeCounts {
		labels = append(labels, report.Label{Name: report.Nodes(n), Text: fmt.Sprintf("cart at %d requests/s, %d nodes", fixedRate, n)})
	}
	return labels
}

// nodes measures the cost per request by cluster size. It also computes the cost if every node held every session, from the cost of one
// more copy; see AllToAll.
func (p Plan) nodes(ctx context.Context, keep Keep) error {
	perCopy, err := p.copyCost(ctx)
	if err != nil {
		return err
	}
	base := 0.0
	for _, n := range nodeCounts {
		p.Say("%d nodes", n)
		err := p.on(ctx, "remote", stand.Options{Nodes: n}, cartPool, load.Cart, p.Sessions, func(s *site) error {
			w := fixed(report.Nodes(n))
			f, err := s.measure(ctx, remote, w, fixedRate)
			if err != nil {
				return err
			}
			if base == 0 {
				base = f[report.CPU]
			}
			if perCopy > 0 {
				f[report.AllToAll] = base + float64(n-2)*perCopy
			}
			keep(remote.Name, w.Name, f)
			return nil
		})
		if err != nil {
			return fmt.Errorf("%d nodes: %w", n, err)
		}
	}
	return nil
}

// copyCost returns the CPU time of one more copy of a change: the difference between two backups and one.
func (p Plan) copyCost(ctx context.Context) (float64, error) {
	var costs []float64
	for _, backups := range []int{1, 2} {
		err := p.on(ctx, "remote", stand.Options{Backups: backups}, cartPool, load.Cart, p.Sessions, func(s *site) error {
			f, err := s.measure(ctx, remote, fixed(fmt.Sprintf("rate-backups-%d", backups)), fixedRate)
			costs = append(costs, f[report.CPU])
			return err
		})
		if err != nil {
			return 0, err
		}
	}
	return costs[1] - costs[0], nil
}

// durabilities are the commit durabilities, by name.
var durabilities = []struct {
	name  string
	value replica.Durability
}{{"all", replica.DurableAll}, {"one", replica.DurableOne}, {"none", replica.DurableNone}}

func copiesLabels() (labels []report.Label) {
	for backups := range 3 {
		labels = append(labels, report.Label{Name: fmt.Sprintf("backups-%d", backups), Text: fmt.Sprintf("cart, 64 callers, %d backups", backups)})
	}
	for _, d := range durabilities {
		labels = append(labels, report.Label{Name: "durability-" + d.name, Text: "cart, 64 callers, 2 backups, durability " + d.name})
	}
	return labels
}

// copies measures zero, one and two backups, and each durability with two.
func (p Plan) copies(ctx context.Context, keep Keep) error {
	for _, backups := range []int{-1, 1, 2} {
		p.Say("%d backups", max(backups, 0))
		err := p.on(ctx, "remote", stand.Options{Backups: backups}, cartPool, load.Cart, p.Sessions, func(s *site) error {
			w := Workload{Name: fmt.Sprintf("backups-%d", max(backups, 0)), Kind: load.KindCart, Pool: cartPool, Callers: 64, Share: 1}
			if err := s.measureAndKeep(ctx, remote, w, 0, keep); err != nil || backups != 2 {
				return err
			}
			for _, d := range durabilities {
				m := remote
				m.Durability = uint8(d.value)
				w.Name = "durability-" + d.name
				if err := s.measureAndKeep(ctx, m, w, 0, keep); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return fmt.Errorf("%d backups: %w", backups, err)
		}
	}
	return nil
}

// slotCounts are the slot counts to measure, including the default.
var slotCounts = []int{256, 512, 1024, 4096}

func slotsName(n int) string { return fmt.Sprintf("slots-%d", n) }

func slotsLabels() (labels []report.Label) {
	for _, n := range slotCounts {
		labels = append(labels, report.Label{Name: slotsName(n), Text: fmt.Sprintf("cart, 64 callers, %d slots", n)})
	}
	return labels
}

// slots measures the cost of the slot count, which affects CPU cache use. The differences are small, so it measures the counts in turn,
// slotTurns times.
func (p Plan) slots(ctx context.Context, keep Keep) error {
	for range slotTurns {
		for _, n := range slotCounts {
			p.Say("%d slots", n)
			err := p.on(ctx, "remote", stand.Options{Slots: n}, cartPool, load.Cart, p.Sessions, func(s *site) error {
				w := Workload{Name: slotsName(n), Kind: load.KindCart, Pool: cartPool, Callers: 64, Share: 1}
				return s.measureAndKeep(ctx, remote, w, 0, keep)
			})
			if err != nil {
				return fmt.Errorf("%d slots: %w", n, err)
			}
		}
	}
	return nil
}

// slotTurns is how often each number of slots is measured.
const slotTurns = 3
