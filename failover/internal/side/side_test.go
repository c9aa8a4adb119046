package side_test

import (
	"testing"
	"time"

	"github.com/sessnode/sessnode/failover/internal/side"
)

const (
	minorityWait = 3500 * time.Millisecond
	lostAfter    = 30 * time.Second
	tick         = 100 * time.Millisecond
)

// node is a side with a clock.
type node struct {
	side.Side
	now    time.Duration
	census side.Census
}

func newNode(members int, lostAfter time.Duration) *node {
	cfg := side.Config{
		MinorityWait: minorityWait, SilentMemberLivesFor: lostAfter, AloneAfter: 2 * time.Minute, SuspectAfter: 500 * time.Millisecond, ReuniteWithin: 3 * time.Second,
		RequestsEndWithin: 5 * time.Second,
	}
	return &node{Side: side.New(cfg), now: time.Hour, census: side.Census{Reached: members}}
}

// lose lets members fall silent that lead slots.
func (n *node) lose(members int) {
	n.census.Reached -= members
	for range members {
		n.census.Silent = append(n.census.Silent, side.Member{DroppedAt: n.now, Leads: true})
	}
}

func (n *node) takeOver() {
	for i := range n.census.Silent {
		n.census.Silent[i].Leads = false
	}
}

func (n *node) findAll() { n.census = side.Census{Reached: n.census.Reached + len(n.census.Silent)} }

// run lets time pass, with a request at each tick if the node is visited. It returns for how long the node gave the mark.
func (n *node) run(d time.Duration, isVisited bool) (marked time.Duration) {
	for end := n.now + d; n.now < end; n.now += tick {
		n.Count(n.now, n.census)
		if isVisited {
			n.Asked(n.now)
		}
		if n.Awaits(n.now) {
			marked += tick
		}
	}
	return marked
}

func TestMemberWhoseSlotsWereTakenOverFormsNoSide(t *testing.T) {
	together, inTurn := newNode(3, lostAfter), newNode(3, lostAfter)
	together.lose(2)
	together.run(time.Second, true)
	together.takeOver()
	together.run(time.Minute, true)
	for range 2 {
		inTurn.lose(1)
		inTurn.run(time.Second, true)
		inTurn.takeOver()
		inTurn.run(time.Minute, true)
	}
	if !together.IsMinority() || inTurn.IsMinority() {
		t.Errorf("a minority after two deaths together: %t, and in turn: %t; want only the first", together.IsMinority(), inTurn.IsMinority())
	}
	if inTurn.census.IsMajority() {
		t.Error("one of three members that may be running is a majority")
	}
}

func TestMinorityWaitsForAVisitor(t *testing.T) {
	n := newNode(3, lostAfter)
	n.lose(2)
	n.run(time.Hour, false)
	n.run(minorityWait, true)
	if !n.SitsOut(n.now) {
		t.Error("the minority has not waited")
	}
	n.run(tick, false)
	if n.SitsOut(n.now) {
		t.Error("the minority still waits")
	}
}

func TestHowLongTheMarkLasts(t *testing.T) {
	for _, tt := range []struct {
		name      string
		members   int
		lostAfter time.Duration
		before    func(n *node)
		want      time.Duration
	}{
		{"a majority that keeps its clients", 3, lostAfter, func(n *node) { n.lose(1) }, 0},
		{"a minority", 3, lostAfter, func(n *node) { n.lose(2) }, lostAfter},
		{"a minority with a short lost-after", 3, 1500 * time.Millisecond, func(n *node) { n.lose(2) }, 2100 * time.Millisecond},
		{"one of two nodes", 2, lostAfter, func(n *node) { n.lose(1) }, 600*time.Millisecond + minorityWait},
		{"a minority whose members return", 3, lostAfter, func(n *node) {
			n.lose(2)
			n.run(10*time.Second, true)
			n.findAll()
		}, 3 * time.Second},
		{"a side whose clients return after an hour", 5, lostAfter, func(n *node) {
			n.lose(2)
			n.takeOver()
			n.run(time.Hour, false)
		}, minorityWait},
		{"a deserted side that has finished its last requests", 4, lostAfter, func(n *node) {
			n.lose(2)
			n.run(2*time.Second, true)
			n.run(time.Minute, false)
		}, minorityWait},
		{"a majority whose clients have stayed, and then pause", 3, lostAfter, func(n *node) {
			n.lose(1)
			n.run(10*time.Second, true)
			n.run(time.Minute, false)
		}, 0},
		{"the last node after deaths in turn", 3, lostAfter, func(n *node) {
			n.lose(1)
			n.takeOver()
			n.run(10*time.Second, true)
			n.lose(1)
		}, 600*time.Millisecond + minorityWait},
		{"an idle majority after a member's hiccup", 5, lostAfter, func(n *node) {
			n.lose(1)
			n.run(10*time.Second, true)
			n.lose(1)
			n.run(time.Second, false)
			n.census.Reached, n.census.Silent = 4, n.census.Silent[:1]
			n.run(time.Minute, false)
		}, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n := newNode(tt.members, tt.lostAfter)
			tt.before(n)
			if got := n.run(5*time.Minute, true); got != tt.want {
				t.Errorf("got %v, want %v", got, tt.want)
			}
		})
	}
}
