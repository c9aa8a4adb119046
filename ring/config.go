package ring

import (
	"errors"
	"fmt"
	"math"
)

// Defaults of Config. Load was chosen by simulation with 1,024 slots and 1 backup: for 4 sets of names, each of 30 members left and 30
// others joined. The table has the copies moved relative to the minimum when a member leaves (median and worst of 120), the share of joins
// that move more than 1.2 times the minimum, and the primaries of the busiest member relative to the mean.
//
//	Load   leave median   worst   joins > 1.2   busiest
//	1.15           1.11    1.29          17 %      1.16
//	1.20           1.05    1.26          15 %      1.22
//	1.25           1.03    1.13           4 %      1.27
//	1.30           1.02    1.06           3 %      1.30
//	1.33           1.00    1.05           2 %      1.33
//
// The worst join moves 1.35 times the minimum, because the hash gives the new member more than its fair share. With 60 or 200 virtual nodes
// the figures are about the same.
const (
	DefaultSlots        = 1024
	DefaultVirtualNodes = 100
	DefaultLoad         = 1.3
)

// Limits of Config.
const (
	MaxSlots        = 16384
	MaxBackups      = 4
	MaxVirtualNodes = 500
)

// ErrInvalidConfig is wrapped by every error of Config.Validate.
var ErrInvalidConfig = errors.New("invalid ring configuration")

// Config determines the layout of the slots. All nodes of a cluster must use the same configuration, because another one gives
// another table.
type Config struct {
	// Slots is the number of slots, 1 to MaxSlots; zero means DefaultSlots. There should be at least 30 per member. With fewer,
	// the bound of Load applies so often that a change of membership moves more than 1.2 times the minimum.
	Slots int
	// Backups is the number of backups wanted for each slot, 0 to MaxBackups. Zero means no backups, not a default. With fewer
	// members than 1 + Backups, every member holds every slot.
	Backups int
	// VirtualNodes is the number of points of each member on the ring, 1 to MaxVirtualNodes; zero means DefaultVirtualNodes.
	VirtualNodes int
	// Load limits the primaries of each member to ceil(Load × Slots / members). It must be finite and at least 1; zero means
	// DefaultLoad. Near 1, a change of membership moves many more copies than necessary; from about 1.6 on, the limit has no
	// effect.
	Load float64
}

// Validate returns an error that wraps ErrInvalidConfig and names the invalid field and its limits. A valid configuration cannot
// make the consistent library panic.
func (c Config) Validate() error {
	for _, field := range []struct {
		name            string
		value, min, max int
	}{
		{"Slots", c.Slots, 0, MaxSlots},
		{"Backups", c.Backups, 0, MaxBackups},
		{"VirtualNodes", c.VirtualNodes, 0, MaxVirtualNodes},
	} {
		if field.value < field.min || field.value > field.max {
			return fmt.Errorf("%w: %s is %d, want %d to %d", ErrInvalidConfig, field.name, field.value, field.min, field.max)
		}
	}
	if c.Load != 0 && (math.IsNaN(c.Load) || math.IsInf(c.Load, 0) || c.Load < 1) {
		return fmt.Errorf("%w: Load is %v, want a finite number of at least 1, or 0 for the default", ErrInvalidConfig, c.Load)
	}
	return nil
}

// withDefaults replaces zero values with their defaults.
func (c Config) withDefaults() Config {
	if c.Slots == 0 {
		c.Slots = DefaultSlots
	}
	if c.VirtualNodes == 0 {
		c.VirtualNodes = DefaultVirtualNodes
	}
	if c.Load == 0 {
		c.Load = DefaultLoad
	}
	return c
}
