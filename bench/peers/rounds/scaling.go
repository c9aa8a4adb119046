package rounds

import (
	"context"
	"fmt"

	"github.com/sessnode/sessnode/bench/peers/load"
	"github.com/sessnode/sessnode/bench/peers/report"
	"github.com/sessnode/sessnode/bench/peers/stand"
)

// fixedRate is the load in requests per second. It is low enough for fifteen nodes on two cores.
const fixedRate = 1500

func nodesLabels() (labels []report.Label) {
	for _, n := range report.NodeCounts {
		labels = append(labels, report.Label{Name: report.Nodes(n), Text: fmt.Sprintf("cart at %d requests/s, %d nodes", fixedRate, n)})
	}
	return labels
}

// nodes measures what the same load costs in clusters of several sizes.
func (p Plan) nodes(ctx context.Context, keep Keep) error {
	for _, n := range report.NodeCounts {
		p.Say("%d nodes", n)
		if err := p.clusterOf(ctx, n, keep); err != nil {
			return fmt.Errorf("%d nodes: %w", n, err)
		}
	}
	return nil
}

// clusterOf measures all rounds on one cluster.
func (p Plan) clusterOf(ctx context.Context, nodes int, keep Keep) error {
	m := Mode{Name: "remote", Product: "remote", Turn: load.Alternate}
	w := Workload{Name: report.Nodes(nodes), Kind: load.KindCart, Pool: cartPool, Callers: 256, Share: 1}
	s, end, err := p.begin(ctx, productNamed(m.Product), stand.Options{Nodes: nodes})
	defer end()
	if err != nil {
		return err
	}
	if err := s.generators.fill(cartPool, load.Cart, p.Sessions); err != nil {
		return err
	}
	if err := s.generators.warm(); err != nil {
		return err
	}
	for range p.Rounds {
		f, err := s.measure(ctx, m, w, fixedRate)
		if err != nil {
			return err
		}
		keep(m.Name, w.Name, f)
	}
	return s.verify(ctx)
}
