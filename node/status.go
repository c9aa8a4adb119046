package node

import "time"

// Status is a node's view of itself and the cluster. Its JSON form is the output of `sessnode status -json`.
type Status struct {
	Node    string `json:"node"`
	Boot    string `json:"boot"`
	Address string `json:"address"`
	Cluster string `json:"cluster"` // cluster id; empty until the node is in a cluster
	Ready   bool   `json:"ready"`
	Reason  string `json:"reason,omitempty"` // why it is not ready
	Admin   string `json:"admin,omitempty"`  // address of its admin listener; empty: none
	Version string `json:"version"`          // sessnode version

	Clock time.Time `json:"clock"` // the node's wall clock
	// ClockAheadMS is how far Clock is ahead of the time that most members agree on or, without a majority, of the clock that differs
	// most. It is negative if Clock is behind.
	ClockAheadMS int64 `json:"clock_ahead_ms"`
	// ClockState is ClockOff, ClocksDiffer, or empty if the clock is right.
	ClockState string `json:"clock_state,omitempty"`

	Members []MemberStatus  `json:"members"` // sorted by name, including this node
	Missing []MissingStatus `json:"missing"` // sorted by name; never nil
	Slots   SlotStatus      `json:"slots"`
	Held    HeldStatus      `json:"held"`

	Applications ApplicationsStatus `json:"applications,omitzero"` // absent in release 063ccd0
	Redis        RedisStatus        `json:"redis,omitzero"`        // absent without a Redis API

	Network []NetworkProblem `json:"network_problems"` // at most one of each kind; never nil

	Draining bool           `json:"draining"` // it is handing over its slots, then leaves
	Progress ProgressStatus `json:"progress"`

	Backups    int          `json:"backups"`               // copies of each session besides the primary, as configured
	Split      string       `json:"split"`                 // see Config.Split
	MinMembers int          `json:"min_members,omitempty"` // live members required to accept commits
	Guard      *GuardStatus `json:"guard,omitempty"`       // absent unless Split is SplitGuard
	Memory     MemoryStatus `json:"memory"`
	Store      *StoreStatus `json:"store,omitempty"` // absent: sessions live in memory only
	Conflicts  uint64       `json:"conflicts"`       // acknowledged writes dropped in merges since the node started

	Unsent UnsentStatus `json:"unsent,omitzero"`

	// DroppedLogLines counts the lines that the log did not take.
	DroppedLogLines uint64 `json:"dropped_log_lines,omitempty"`
	// Certificates is empty unless the node uses the operator's own.
	Certificates []CertificateStatus `json:"certificates,omitempty"`

	Groups []GroupStatus `json:"groups,omitempty"` // consumer groups, sorted by application and name

	// Warnings lists problems that need an operator, each with its remedy. It is never nil.
	Warnings []string `json:"warnings"`
	// Events counts the events on this node since it started, by their names in the log.
	Events map[string]uint64 `json:"events"`
}

// MemoryStatus is the memory used by sessions on this node, see Config.MemoryBytes.
type MemoryStatus struct {
	UsedBytes  int `json:"used_bytes"`
	LimitBytes int `json:"limit_bytes,omitempty"` // 0: none
}

// MemberStatus describes one member that this node considers alive.
type MemberStatus struct {
	Name      string `json:"name"`
	Boot      string `json:"boot"`
	Address   string `json:"address"`
	Zone      string `json:"zone,omitempty"`
	Version   string `json:"version,omitempty"`   // sessnode version; empty if the member is too old to report it
	Primary   int    `json:"primary"`             // slots for which it is the current primary
	Backup    int    `json:"backup"`              // slots for which it is a current backup
	Connected bool   `json:"connected"`           // to this node; true for itself
	Draining  bool   `json:"draining"`            // it is handing over its slots, then leaves
	ClockOff  bool   `json:"clock_off,omitempty"` // its clock is skewed, so it is primary for no slot
	Differs   string `json:"differs,omitempty"`   // settings that differ from this node's, separated by commas

	Link *LinkStatus `json:"link,omitempty"` // absent for this node, and before the first connection
}

// The non-empty values of Status.ClockState.
const (
	ClockOff     = "off"    // most members agree on another time; the node is primary for no slot until its clock is corrected
	ClocksDiffer = "differ" // clocks differ, but with fewer than three or no majority it is unknown which is wrong
)

// MissingStatus describes a member that is unreachable and did not leave gracefully. This node keeps searching for it.
type MissingStatus struct {
	Name    string    `json:"name"`
	Address string    `json:"address"`
	Since   time.Time `json:"since,omitzero"` // last seen; zero: unknown
}

// ProgressStatus describes the node's remaining re-replication and rebalancing work; see failover.Progress.
type ProgressStatus struct {
	Restoring int `json:"restoring"` // slots being re-replicated
	Moving    int `json:"moving"`    // slots being rebalanced
	Left      int `json:"left"`      // slots still to re-replicate or rebalance, including those in flight
	LeftBytes int `json:"left_bytes"`
	// LeastSeconds is the minimum time that the transfers in flight need at the bandwidth limit.
	LeastSeconds float64 `json:"least_seconds"`
	SentBytes    uint64  `json:"sent_bytes"`        // since the start
	Waiting      string  `json:"waiting,omitempty"` // why no further slot moves now
	Pauses       int     `json:"pauses"`            // hand-offs measured by the percentiles below
	PauseP50MS   float64 `json:"pause_p50_ms"`      // time without a serving primary during a hand-off
	PauseP99MS   float64 `json:"pause_p99_ms"`
}

// SlotStatus counts the cluster's slots by state, as this node sees them.
type SlotStatus struct {
	Total     int `json:"total"`
	Unclaimed int `json:"unclaimed"`
	// Short counts slots that lack a backup although there are enough members for one. Draining members do not count.
	Short   int `json:"short"`
	Dead    int `json:"dead"`    // whose primary is not alive
	Sole    int `json:"sole"`    // with a single living copy
	Reduced int `json:"reduced"` // with fewer backups than configured
	Home    int `json:"home"`    // on their preferred replicas
}

// HeldStatus counts the slots and sessions on this node.
type HeldStatus struct {
	Primary  int `json:"primary"` // slots, by role
	Backup   int `json:"backup"`
	Learner  int `json:"learner"`
	Holder   int `json:"holder"`
	Sessions int `json:"sessions"` // live ones, in all slots held
	Bytes    int `json:"bytes"`    // of their attributes
}
