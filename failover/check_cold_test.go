package failover_test

import "github.com/sessnode/sessnode/replica"

// checkWarm fails the test if a message has a session whose values are not in the sender's memory.
func (w *world) checkWarm(n *simNode, m replica.Message) {
	for _, p := range partsOf(m) {
		if p.Session.IsCold() {
			w.fail("%s sends %T with %v, which is cold", n.name, m, p.Session.Key)
		}
	}
}

// partsOf returns the sessions that a message carries.
func partsOf(m replica.Message) (parts []replica.Part) {
	switch m := m.(type) {
	case *replica.Update:
		parts = m.Entry.Parts
	case *replica.Tail:
		for _, e := range m.Entries {
			parts = append(parts, e.Parts...)
		}
	case *replica.Snapshot:
		parts = m.Parts
	case *replica.Offer:
		parts = m.Parts
	case *replica.Fetched:
		parts = m.Parts
	}
	return parts
}
