package failover

import (
	"github.com/sessnode/sessnode/internal/cluster/feature"
	"github.com/sessnode/sessnode/replica"
)

// A primary adds a backup or hands its slot over without an election, under the next epoch. Such a claim may still be on its way when
// the primary is deposed, and must not outrank the claim of its successor. So an election leaves a gap for those epochs.

// epochGap is how far an election raises the epoch. It exceeds the number of claims that a primary can issue while a backup hears nothing
// of it, which is about one for each missing copy.
const epochGap = 16

// electionStep returns how far an election raises the epoch above a known claim. A member that promises the slot reserves as many epochs
// for the candidate. Under the guard policy, ballots leave the gap instead.
func (c *Core) electionStep(known replica.Claim) uint64 {
	if known.IsZero() || c.shared.Lacking.Has(feature.EpochGaps) || c.guard.active() {
		return 1
	}
	return epochGap
}
