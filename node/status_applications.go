package node

import (
	"cmp"
	"maps"
	"runtime"
	"slices"

	"github.com/sessnode/sessnode/internal/warning"
	"github.com/sessnode/sessnode/replica"
	"github.com/sessnode/sessnode/wire"
)

// ApplicationsStatus counts the sessions in the slots of which one node is primary, so the sum over all members has each session once.
type ApplicationsStatus struct {
	SlotBits      []byte        `json:"slot_bits"`                // SlotBits has bit i%8 of byte i/8 set if slot i was counted.
	Sessions      []AppSessions `json:"sessions"`                 // Sessions lists at most 100 applications, largest first. It is never nil.
	OtherSessions int           `json:"other_sessions,omitempty"` // OtherSessions counts the sessions of unlisted applications.
	Quotas        []QuotaStatus `json:"quotas,omitempty"`         // Quotas is sorted by application.
}

// AppSessions is the number of an application's live sessions. Every key of the Redis API counts as one.
type AppSessions struct {
	App      string `json:"app"`
	Sessions int    `json:"sessions"`
}

// QuotaStatus is the use of one node's share of a quota; see Config.Quotas.
type QuotaStatus struct {
	App  string  `json:"app"`  // App is the name in Config.Quotas.
	Used float64 `json:"used"` // Used is the fraction of the sessions or the bytes, whichever is higher; at 1, growth is refused.
}

const (
	// Clients choose the names of applications, so there may be as many as sessions. appsListedMax bounds the status and the series of
	// the metrics, appsTalliedMax the memory for counting, and appCountsPerLock the counts copied while requests wait for Node.mu.
	appsListedMax    = 100
	appsTalliedMax   = 10_000
	appCountsPerLock = 2048

	// quotaUsedWarning is the fraction of a quota from which an operator is warned.
	quotaUsedWarning = 0.9
)

// applications counts the sessions in this node's primary slots. It takes Node.mu for a few slots at a time.
func (n *Node) applications() ApplicationsStatus {
	s := ApplicationsStatus{SlotBits: make([]byte, (n.cfg.Slots+7)/8)}
	var counts []AppSessions
	tally := map[string]int{}
	for slot := 0; slot < n.cfg.Slots; {
		counts = counts[:0]
		n.mu.Lock()
		for end := min(slot+slotsPerLock, n.cfg.Slots); slot < end && len(counts) < appCountsPerLock; slot++ {
			if n.core.Role(uint32(slot)) != replica.Primary {
				continue
			}
			s.SlotBits[slot/8] |= 1 << (slot % 8)
			for app, sessions := range n.core.AppSessions(uint32(slot)) {
				counts = append(counts, AppSessions{app, sessions})
			}
		}
		n.mu.Unlock()
		runtime.Gosched() // Let a request that was woken take the mutex before this loop does again.
		for _, c := range counts {
			if _, known := tally[c.App]; known || len(tally) < appsTalliedMax {
				tally[c.App] += c.Sessions
			} else {
				s.OtherSessions += c.Sessions
			}
		}
	}
	listed, rest := largestApps(tally)
	s.Sessions, s.OtherSessions, s.Quotas = listed, s.OtherSessions+rest, n.quotas()
	return s
}

// applicationsAnswer is the part of Status that says which applications have sessions.
type applicationsAnswer struct {
	Applications ApplicationsStatus `json:"applications"`
}

// applicationsFor answers the admin command "applications". A peer learns nothing about an application that its key does not open.
func (n *Node) applicationsFor(peer wire.Peer) (a applicationsAnswer) {
	all := n.applications()
	a.Applications.Sessions = slices.DeleteFunc(all.Sessions, func(s AppSessions) bool { return !peer.Opens(s.App) })
	if all.OtherSessions == 0 { // Otherwise an application may have sessions without being listed.
		a.Applications.SlotBits = all.SlotBits
	}
	return a
}

// largestApps returns the largest applications of a tally, and the sessions of the rest.
func largestApps(tally map[string]int) (listed []AppSessions, rest int) {
	listed = make([]AppSessions, 0, len(tally))
	for app, sessions := range tally {
		listed = append(listed, AppSessions{app, sessions})
	}
	slices.SortFunc(listed, func(a, b AppSessions) int {
		return cmp.Or(cmp.Compare(b.Sessions, a.Sessions), cmp.Compare(a.App, b.App))
	})
	end := min(len(listed), appsListedMax)
	for _, a := range listed[end:] {
		rest += a.Sessions
	}
	return listed[:end], rest
}

func (n *Node) quotas() (all []QuotaStatus) {
	n.mu.Lock()
	used := n.core.QuotasUsed()
	n.mu.Unlock()
	for _, app := range slices.Sorted(maps.Keys(used)) {
		all = append(all, QuotaStatus{app, used[app]})
	}
	return all
}

// quotaWarnings has no figures, so that all members use the same words.
func quotaWarnings(s *Status) (all []warning.Warning) {
	for _, q := range s.Applications.Quotas {
		if q.Used >= quotaUsedWarning {
			all = append(all, warning.QuotaShort.With(q.App, 100*quotaUsedWarning))
		}
	}
	return all
}
