// Package cover polls every node of a cluster through a store that routes requests by slot and hides which nodes there are. A poller asks
// the primary of one slot, its anchor, and the answer lists all slots that this node serves. Pollers are started for slots that no answer
// lists, and end when they fail or reach the same node as another.
package cover
