package aside

import (
	"hash/crc32"
	"math/bits"
	"time"
)

const (
	// lapsesMin is in how many of the last 64 seconds a member must have had a lapse before it is blamed. One crash or outage causes one to
	// three, and failover deals with that alone.
	lapsesMin = 5
	// leadMin is how many times as many lapses as any other the blamed member must have. A node that finds several members late is ill
	// itself, or the whole network is.
	leadMin = 3
	// recentSeconds is how long a lapse shows that an illness still lasts. It is longer than the calm phases of a member that flaps.
	recentSeconds = 8
	// probation is how long a member must have been back without a lapse before another may be blamed. By then it has slots again.
	probation = 15 * time.Second
)

// Blame identifies a blamed member in gossip, whose metadata has no room for a second name. Zero means nobody.
type Blame uint32

// BlameOf returns the Blame for a member's name.
func BlameOf(name string) Blame { return Blame(max(crc32.ChecksumIEEE([]byte(name)), 1)) }

// Witness records the lapses of the other members, and blames the one that stands out. Times are readings of a monotonic clock. The zero
// value is ready for use.
type Witness struct {
	// lapses is keyed by name, so that it outlasts a member's restart. Blame removes the members that have had no lapse for a minute.
	lapses map[string]lapses
	blamed string
	// lastBlamed is the only member that may be blamed, until it has passed its probation or no member is unreliable. If requests
	// overload a node, they overload its successor too, and blaming that one at once would drive out one node after another.
	lastBlamed string
	blamedAt   time.Duration // blamedAt is when lastBlamed was last blamed.
}

// lapses has a bit for each of the 64 seconds up to last, which is set if the member had a lapse in it.
type lapses struct {
	bits uint64
	last time.Duration // last is in whole seconds.
}

func (l lapses) at(now time.Duration) lapses {
	second := now.Truncate(time.Second)
	return lapses{l.bits << max((second-l.last)/time.Second, 0), second}
}

func (l lapses) anyWithin(seconds int) bool { return l.bits&(1<<seconds-1) != 0 }

// NoteLapse records that a member was late, has vanished, or has restarted without leaving.
func (w *Witness) NoteLapse(now time.Duration, name string) {
	if w.lapses == nil {
		w.lapses = map[string]lapses{}
	}
	l := w.lapses[name].at(now)
	l.bits |= 1
	w.lapses[name] = l
}

// Blame returns the member that has far more lapses than all others. A blame ends when another member has lapses too, or when the blamed one
// has had none for 64 seconds. Call it about once a second.
func (w *Witness) Blame(now time.Duration) Blame {
	hasRecovered := now-max(w.blamedAt, w.lapses[w.lastBlamed].last) > probation
	if hasRecovered {
		delete(w.lapses, w.lastBlamed)
		w.lastBlamed = ""
	}
	worst, most, runnerUp := w.rank(now)
	isUnreliable := most >= lapsesMin || most > 0 && worst == w.blamed
	standsOut := most >= leadMin*runnerUp
	isSucceeded := !w.IsIll(now, worst) && w.isAnyIll(now)
	w.blamed = ""
	switch {
	case !isUnreliable:
		w.lastBlamed = ""
		return 0
	case !standsOut, isSucceeded, w.lastBlamed != "" && w.lastBlamed != worst:
		return 0
	}
	w.blamed, w.lastBlamed = worst, worst
	w.blamedAt = now
	return BlameOf(worst)
}

// IsIll reports whether a member has had enough lapses for a blame, and still has them.
func (w *Witness) IsIll(now time.Duration, name string) bool {
	l := w.lapses[name].at(now)
	return bits.OnesCount64(l.bits) >= lapsesMin && l.anyWithin(recentSeconds)
}

// IsUnreliable reports whether a member is ill, or has just had a lapse, which may be the first of an illness.
func (w *Witness) IsUnreliable(now time.Duration, name string) bool {
	return w.IsIll(now, name) || w.lapses[name].at(now).anyWithin(2)
}

func (w *Witness) isAnyIll(now time.Duration) bool {
	for name := range w.lapses {
		if w.IsIll(now, name) {
			return true
		}
	}
	return false
}

// rank returns the member with the most lapses, their number, and the most that any other member has. It forgets those without lapses.
func (w *Witness) rank(now time.Duration) (worst string, most, runnerUp int) {
	for name, l := range w.lapses {
		count := bits.OnesCount64(l.at(now).bits)
		if count == 0 {
			delete(w.lapses, name)
		}
		runnerUp = max(runnerUp, min(count, most))
		if count > most {
			worst, most = name, count
		}
	}
	return worst, most, runnerUp
}
