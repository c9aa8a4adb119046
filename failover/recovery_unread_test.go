package failover

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/sessnode/sessnode/replica"
)

// A node has restarted, and has not read its copy of a slot yet. Its disk may have more than any candidate but the other replica of that copy.
func TestUnreadCopyIsPromisedOnlyToItsOtherReplica(t *testing.T) {
	const crashed, self, shared, later = replica.Boot(1), replica.Boot(2), replica.Boot(3), replica.Boot(4)
	members := []replica.Member{{Boot: self, Name: "a", Store: true}, {Boot: shared, Name: "b"}, {Boot: later, Name: "c"}}
	saved := replica.Claim{Epoch: 1, Primary: crashed, Backups: []replica.Boot{shared}, Seen: 3}
	for name, tt := range map[string]struct {
		candidate replica.Boot
		backup    replica.Boot // backup is that of the slot's last claim.
		want      replica.Verdict
	}{
		"the other replica":              {shared, shared, replica.Promised},
		"the other replica, now evicted": {shared, later, replica.Busy},
		"a later backup":                 {later, later, replica.Busy},
		"a node without a copy":          {later, shared, replica.Busy},
	} {
		t.Run(name, func(t *testing.T) {
			now := replica.Instant{Mono: time.Hour}
			stored := &Stored{Claims: []replica.Claim{saved}, Copies: []replica.StoredCopy{{Boot: crashed, Claim: saved}}}
			c := New(Config{Self: members[0], Slots: 1, Backups: 1, Stored: stored, Random: rand.New(rand.NewPCG(1, 1))}, now)
			c.Belong(now, 1)
			c.SetMembers(now, members)
			known := replica.Claim{Epoch: 2, Primary: crashed, Backups: []replica.Boot{tt.backup}, Seen: 3}
			var fx replica.Effects
			c.Receive(now, tt.candidate, &replica.Ask{Round: 1, Slots: []replica.AskedSlot{{Known: known}}}, &fx)
			answer := fx.Send[len(fx.Send)-1].Msg.(*replica.Answer)
			if got := answer.Slots[0].Verdict; got != tt.want {
				t.Errorf("got the verdict %v, want %v", got, tt.want)
			}
		})
	}
}
