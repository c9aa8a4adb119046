package replica

import (
	"github.com/sessnode/sessnode/internal/model"
	"github.com/sessnode/sessnode/internal/offheap"
)

// Prefetcher brings what a batch of messages will need into the CPU cache. It changes nothing.
//
// A message follows a chain of pointers from its slot to the attributes of its session, and waits for memory at each link:
// that is most of the time of a commit. The Prefetcher follows the chains of all messages one link at a time, so that the
// cache misses overlap.
//
// Go has no prefetch instruction, so each step reads a word and adds it to a sum. The zero value is ready.
type Prefetcher struct {
	chains []chain
	sum    uint64 // keeps the compiler from dropping the reads
}

// PrefetchMax is the number of messages whose memory fits the cache together, some 3 KiB for each.
const PrefetchMax = 32

// chain is the prefetcher's progress along one message's pointers.
type chain struct {
	slot    *Slot
	key     uint64 // hash; zero: the message is an acknowledgement
	request uint64 // hash of its id; zero: the message changes nothing
	name    string // of the first attribute that it changes
	compare bool   // it is a load that looks at the timestamps of all attributes

	number  recordNumber // probably that of the key
	record  *record      // nil if that is off-heap
	session *Session
}

// onlyReads reports whether the message needs nothing of the log or of the remembered requests.
func (c *chain) onlyReads() bool { return c.key != 0 && c.request == 0 }

// Add records a message about a slot for the next Run. It ignores those that are rare.
func (p *Prefetcher) Add(s *Slot, m Message) {
	c := chain{slot: s}
	switch m := m.(type) {
	case *Ack:
	case *Update:
		if len(m.Entry.Parts) == 0 || m.Entry.Parts[0].Session == nil {
			return
		}
		v := m.Entry.Parts[0].Session
		c.key, c.request = hashKey(v.Key), m.Entry.Request.hash()
		if len(v.Attrs) > 0 {
			c.name = v.Attrs[0].Name
		}
	case *Request:
		c.key, c.compare = hashKey(m.Key()), m.Load != nil && !m.Load.Since.IsZero()
		if m.Commit != nil {
			c.request = m.Commit.Request.hash()
		}
		if m.Commit != nil && len(m.Commit.Changes) > 0 {
			c.name = m.Commit.Changes[0].Name
		}
	default:
		return
	}
	p.chains = append(p.chains, c)
}

// links are the steps along a chain, each of which needs what the one before has read.
var links = []func(*chain) uint64{
	(*chain).readSlot, (*chain).readTables, (*chain).findRecord, (*chain).readRecord, (*chain).readVersions, (*chain).readSession, (*chain).readAttrs,
}

// Run reads the memory of the messages that were added, and forgets them.
func (p *Prefetcher) Run() {
	for _, link := range links {
		for i := range p.chains {
			p.sum += link(&p.chains[i])
		}
	}
	clear(p.chains)
	p.chains = p.chains[:0]
}

func (c *chain) readSlot() uint64 {
	s := c.slot
	sum := uint64(s.role) + uint64(len(s.claim.Backups)+s.records.index.Len()+len(s.records.table.all)+s.tail.pending+len(s.primary.followers)+len(s.primary.inboundOffers))
	if c.request != 0 {
		sum += s.epoch + uint64(s.requests.byID.Len()+len(s.requests.freeIndexes)+s.requests.expiredCount+s.usage.sizeBytes+len(s.backup.replies)) +
			uint64(s.exclusion.wall) + s.saving.number + s.primary.hurriedFor
	}
	return sum
}

func (c *chain) readTables() (sum uint64) {
	s, l := c.slot, &c.slot.requests
	if len(s.claim.Backups) > 0 {
		sum += uint64(s.claim.Backups[0])
	}
	if c.key != 0 {
		sum += s.records.index.First(c.key)
	}
	if c.onlyReads() {
		return sum
	}
	if len(s.primary.followers) > 0 && s.primary.followers[0] != nil {
		sum++
	}
	if items := s.tail.items[:cap(s.tail.items)]; len(items) > 0 && items[0] != nil {
		sum++
	}
	if c.request != 0 && len(l.batches) > 0 {
		sum += l.byID.First(c.request) + uint64(l.batches[0].until+l.batches[len(l.batches)-1].until)
	}
	if c.request != 0 && len(l.freeIndexes) > 0 {
		sum += uint64(l.freeIndexes[len(l.freeIndexes)-1])
	}
	return sum
}

func (c *chain) findRecord() (sum uint64) {
	s := c.slot
	if c.key != 0 {
		c.number = s.records.index.Find(c.key, func(recordNumber) bool { return true })
		c.record = s.records.table.onHeap(c.number)
	}
	if c.onlyReads() {
		return 0
	}
	if len(s.primary.followers) > 0 {
		sum += s.primary.followers[0].acked
	}
	if len(s.tail.items) > 0 {
		item := s.tail.items[0]
		sum += item.entry.Seq + uint64(item.sizeBytes+len(item.waiters)+item.backupsNeeded)
		if c.key == 0 {
			c.record = item.recordRoom[0]
		}
	}
	if c.request != 0 {
		sum += s.requests.readNextEntry()
	}
	return sum
}

func (c *chain) readRecord() uint64 {
	if c.record == nil {
		return uint64(c.offHeap())
	}
	return uint64(c.record.accessed)
}

// offHeap returns where the arena has the chain's session; zero: nowhere.
func (c *chain) offHeap() offheap.Ref {
	if t := c.slot.records.table; c.record == nil && t.isOffHeap(c.number) {
		return t.offHeap[c.number].packed
	}
	return 0
}

func (c *chain) readVersions() uint64 {
	if ref := c.offHeap(); ref != 0 {
		return uint64(c.slot.records.table.arena.Size(ref))
	}
	r := c.record
	if r == nil || r.versions == nil {
		return 0
	}
	c.session = r.durable
	return uint64(r.usedAt) + uint64(r.attrsBytes)
}

func (c *chain) readSession() uint64 {
	if ref := c.offHeap(); ref != 0 {
		var first [1]byte
		return uint64(c.slot.records.table.arena.Read(ref, first[:])[0])
	}
	v := c.session
	if v == nil {
		return 0
	}
	return model.Prefetch(v)
}

// compareMax bounds the attributes of a session that are read ahead.
const compareMax = 16

func (c *chain) readAttrs() (sum uint64) {
	v := c.session
	switch {
	case v == nil:
	case c.compare:
		for _, a := range v.Attrs[:min(len(v.Attrs), compareMax)] {
			sum += a.Stamp.Clock
		}
	case c.name != "":
		sum = model.PrefetchAttr(v, c.name)
	}
	return sum
}

// readNextEntry reads the entry that the next request will probably use, and that of the previous request.
func (l *requestLog) readNextEntry() (sum uint64) {
	p := len(l.entries)
	if n := len(l.freeIndexes); n > 0 {
		p = int(l.freeIndexes[n-1])
	}
	if p < cap(l.entries) && p < cap(l.records) {
		sum += l.entries[:p+1][p].seq
		if l.records[:p+1][p] != nil {
			sum++
		}
	}
	if n := len(l.batches); n > 0 {
		sum += l.entries[l.batches[n-1].first].seq
	}
	return sum
}
