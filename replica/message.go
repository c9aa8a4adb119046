package replica

import "time"

// Message is anything that nodes and clients send each other; package wire encodes exactly these types. A message owns
// its contents, and is not modified once it was sent.
type Message interface{ message() }

// Part is one session's change in a log entry: a partial or whole version to merge.
type Part struct {
	// Base is the timestamp of the version that Session was made for. A replica without that version asks for the whole session.
	// Zero if Session is whole or creates the session.
	Base    Stamp
	Session *Session
}

// Entry is one step of a slot's log: everything that one commit changes, applied whole.
type Entry struct {
	Seq      uint64 // numbers the slot's entries without gaps, over all epochs
	Request  RequestID
	NotAfter int64 // how long Request is remembered, see Commit.NotAfter
	Parts    []Part
	// Requests are requests that took effect on the other side of a partition. They are replicated with their changes.
	Requests []RememberedRequest
	Disc     bool // the answer waits until the stores of all replicas have the entry
}

// Position says how far a replica has got. Positions compare within a slot: epoch first, then sequence number.
type Position struct {
	Epoch uint64 // of the last claim under which the node applied an entry or became a replica
	Seq   uint64 // last entry applied
}

// Update carries one entry from the primary to a backup or learner.
type Update struct {
	Slot      uint32
	Epoch     uint64 // of the claim under which it is sent; the sender is that claim's primary
	Committed uint64 // every backup has the entries up to this one
	Entry     Entry
	Asker     Asker // the requester that the backup replies to directly; zero: the primary replies
}

// Ack acknowledges every entry up to Head.
type Ack struct {
	Slot  uint32
	Epoch uint64
	Head  uint64
	// Gap: an entry after Head+1 arrived, and the sender needs all from Head+1. Whole: the sender lacks the base of a
	// session in entry Head+1, and needs the session whole.
	Gap, Whole bool
	// Stored is the sender's last entry on disk, plus two. 1: its copy on disk is incomplete. Zero: it has no store, or the
	// store is not responding.
	Stored uint64
	// Answered is the number of entries up to Head for which the sender has replied directly. Held is how long it has delayed
	// the acknowledgement since.
	Answered uint64
	Held     time.Duration
}

// Fenced refuses an update that was not sent under the highest claim that the refusing node knows. It carries that claim.
type Fenced struct{ Claim Claim }

// Claims announces claims. A receiver keeps each that is above its own.
type Claims struct{ Claims []Claim }

// PacketCount measures the loss on a connection between nodes. The receiver sends it back with Received set.
type PacketCount struct {
	Sent     uint64 // packets that the requester had sent on the connection
	Received uint64 // packets that had arrived when the request did; zero in the request
}

// ClaimsWanted asks for all claims.
type ClaimsWanted struct{}

// Heartbeat asks for a lease and shows that the sender is alive.
type Heartbeat struct {
	Sent     time.Duration // the sender's Instant.Mono; echoed
	Digest   uint64        // of all claims that the sender knows; a receiver with another digest asks for them
	ClockOff bool          // the sender's clock is off: it leads no slot
	Repeated bool          // the sender got no answer to the last one, in time for its lease
}

// HeartbeatReply grants the sender of a heartbeat a lease, which counts from Sent. With Granted false it only shows
// that the replier is alive.
type HeartbeatReply struct {
	Sent    time.Duration
	Digest  uint64
	Granted bool
	Wall    int64  // Instant.Wall of the replier; zero from earlier versions
	Led     uint64 // digest of the claims by which the receiver is primary, as the replier knows them; zero from earlier versions

	// WallAheadMillis is how far Wall, which is the machine's clock, is ahead of the time that the replier uses.
	WallAheadMillis int64
	// TimeConfirmed means that a node that has just started may take the replier's time.
	TimeConfirmed bool
}

// AskedSlot is a slot that the candidate wants to claim, above the claim Known.
type AskedSlot struct {
	Slot  uint32
	Known Claim
}

// Ask is an election request. A candidate sends it to every member before it issues a claim that deposes a replica. Each
// member promises to fence lower claims of the slots, or objects.
type Ask struct {
	Round uint64 // the election's id; chosen by the candidate, echoed
	Slots []AskedSlot

	// Under the guard policy; otherwise zero.
	Roster uint64 // version of the candidate's roster
	Ballot uint64 // epoch of the claims that are to follow, or to be confirmed
}

// Verdict is a member's answer about one slot.
type Verdict uint8

// The verdicts.
const (
	Promised  Verdict = 0 // for 2.5 leases the member accepts updates from, and grants leases to, no other primary of the slot
	Outranked Verdict = 1 // the member knows a higher claim, which it includes
	Hears     Verdict = 2 // the member still hears the primary that the candidate wants to depose
	Busy      Verdict = 3 // the member has promised the slot to another candidate
)

// AnsweredSlot answers one AskedSlot.
type AnsweredSlot struct {
	Slot     uint32
	Verdict  Verdict
	Holds    bool // the member has a copy of the slot, as of Position
	Waits    bool // the member expects a replica of the slot to return with its disk
	Position Position
	Claim    Claim // with Outranked, the highest known; with Newest, the claim under which the member held its copy
	Newest   Stamp // not zero: the member recovered its copy from disk, and this is the newest timestamp in it
}

// Answer answers an Ask.
type Answer struct {
	Round uint64
	Slots []AnsweredSlot

	// Under the guard policy; otherwise zero.
	Roster uint64 // version of the roster under which the promises count as votes; zero: they do not
	Ballot uint64 // a conflicting ballot that was promised to another candidate, which voids the votes; in a confirmation, echoed
}

// Pull asks a replica for the entries after After that it still has. The answer has as many as fit a message; the
// sender asks again for the rest.
type Pull struct {
	Round uint64
	Slot  uint32
	After Position
}

// Tail answers a Pull.
type Tail struct {
	Round    uint64
	Slot     uint32
	Complete bool // the entries continue the log from After without a gap
	Entries  []Entry
}

// Snapshot carries a chunk of a slot to a learner. The next chunk follows when this one was answered; live updates run
// beside them.
type Snapshot struct {
	Slot     uint32
	Epoch    uint64
	Transfer uint64 // identifies the transfer; a receiver drops what it got under another
	Chunk    uint32 // from 0
	Seq      uint64 // with chunk 0: entries after this one come as updates
	Parts    []Part
	Requests []RememberedRequest
	Last     bool
	Move     bool // for rebalancing: the slot is not short of a copy, and the receiver takes only so many of these at a time
}

// RememberedRequest is a request that took effect and must not do so again.
type RememberedRequest struct {
	Request  RequestID
	NotAfter int64
	Key      Key
	Stamp    Stamp
	Over     []*Attr // the attributes that it overwrote and that were written after a partition may have begun; sorted by name

	// Unconfirmed means that the sender, a former primary, neither answered the request nor made its effect visible.
	Unconfirmed bool
}

// SnapshotReply acknowledges a chunk. Refused ends the transfer: the learner is receiving as many slots as it takes at
// a time, or knows another claim.
type SnapshotReply struct {
	Slot     uint32
	Transfer uint64
	Chunk    uint32
	Refused  bool
}

// Offer carries the sessions of a stale replica, or of a backup that differs, to the current primary. The first chunk only
// announces the offer. Each later one carries the sessions that the primary wanted, and lists more.
type Offer struct {
	Slot     uint32
	Transfer uint64
	Chunk    uint32 // from 0
	Lineage  []Turn // with chunk 0: of the claim under which the sender held the slot
	Parts    []Part // the sessions that were wanted
	Requests []RememberedRequest
	Items    []Item // in the order of keys, over all chunks; only when everything wanted has been sent
	Last     bool   // nothing is left to bring or to list
}

// Item lists one session of an offer.
type Item struct {
	Key     Key
	Version uint64 // fingerprint of the version
}

// OfferReply says that the sessions of a chunk are merged and on every backup, and which of those that it listed are
// wanted. After the last one the sender may drop what it holds. Refused: the replier is not the primary, or has no room
// now.
type OfferReply struct {
	Slot     uint32
	Transfer uint64
	Chunk    uint32
	Wanted   []uint32 // indexes into Items
	Refused  bool
}

// Fetch asks a node that has begun an offer for one session ahead of the others: read repair.
type Fetch struct {
	Slot uint32
	Key  Key
}

// Fetched answers a Fetch.
type Fetched struct {
	Slot     uint32
	Key      Key
	Parts    []Part // the session, or nothing
	Requests []RememberedRequest
}

// Check asks a backup to compare its copy of a slot with its primary's: anti-entropy.
type Check struct {
	Slot   uint32
	Epoch  uint64
	Seq    uint64 // the last entry that the primary has applied
	Cut    int64  // tombstones that expire by this wall-clock time, in milliseconds since 1970, are left out
	Digest uint64
}

// HandOff offers the slot to a backup. The sender, its primary, has stopped serving it, and every backup has the whole log,
// which ends at Head. The receiver becomes primary by issuing a claim.
type HandOff struct {
	Slot  uint32
	Epoch uint64 // of the sender's claim
	Head  uint64
	Locks []HeldLock // in the order of keys, with their queues
	// Accesses is nil if the sender is of an earlier release, or has too many.
	Accesses *Accesses
}

// Released ends promises: the sender will not claim these slots.
type Released struct{ Slots []uint32 }

// GivenUp passes a list of conflicts on to another member, because the sender is about to leave.
type GivenUp struct {
	Conflicts []Conflict // oldest first
	Older     uint64     // number of earlier conflicts that are not listed
}

// Leaving says that the sender has stopped serving, and gives up all its leases.
type Leaving struct{}

// Candidacy asks for a vote to bootstrap a cluster.
type Candidacy struct{ Round uint64 }

// Vote answers a Candidacy.
type Vote struct {
	Round   uint64
	Granted bool
	// Cluster is the cluster that the voter belongs to already, or zero.
	Cluster uint64
	// Remembers is the cluster that the voter belonged to in its last run, or zero.
	Remembers uint64
}

// Founded announces that the cluster was bootstrapped. The receiver belongs to it from now on.
type Founded struct{ Cluster uint64 }

// Hello opens a connection between nodes, in both directions.
type Hello struct {
	Cluster  uint64 // zero: belongs to none yet
	Member   Member
	Slots    uint32
	Limits   uint64 // digest of the limits that must agree
	Settings string // settings of the sender that concern others, encoded by package node; empty from earlier versions
}

// Request carries a client's request, sent by the client or forwarded by a node. Exactly one of Load, Commit, Lock and
// List is set.
type Request struct {
	Token  uint64 // chosen by the sender, per connection; echoed
	Hops   uint8  // how often it was forwarded
	Load   *Load
	Commit *Commit
	Lock   *Lock
	List   *List
}

// Identity returns the request id and the session of a commit or lock. Other requests have no id, and it returns zero
// values.
func (m *Request) Identity() (id RequestID, key Key) {
	switch {
	case m.Commit != nil:
		return m.Commit.Request, m.Commit.Key
	case m.Lock != nil:
		return m.Lock.Request, m.Lock.Key
	}
	return id, key
}

// Reply answers a Request.
type Reply struct {
	Token  uint64
	Result Result
	// Claim is the slot's highest claim when the status is NotPrimary or Unavailable.
	Claim Claim
}

// LayoutWanted asks a node for its layout now and forevery change from then on.
type LayoutWanted struct {
	// Asker is the client's id for direct replies, see [Asker]: random, and equal on all its connections. Zero: it takes answers
	// only from the node that it has asked.
	Asker uint64
}

// Layout tells a client the members and the new claims. The first Layout of a subscription has all claims.
type Layout struct {
	Cluster uint64
	Slots   uint32
	Members []Member // all that are believed alive
	Claims  []Claim
	// LifetimeMax is the lowest Limits.LifetimeMax of all members. Zero from nodes of 063ccd0 and before.
	LifetimeMax time.Duration
}

// AdminRequest is an operator's command to the node that it is sent to, such as "drain". Cluster keys only, except for
// "warn". An empty Command asks for the node's status.
type AdminRequest struct {
	Token    uint64
	Command  string
	Argument string // of the command, which defines its meaning
}

// AdminReply answers with a JSON document, or with a status other than ok and its detail.
type AdminReply struct {
	Token  uint64
	JSON   []byte
	Status Status
	Detail string
}

func (*Update) message()         {}
func (*Ack) message()            {}
func (*Fenced) message()         {}
func (*Claims) message()         {}
func (*ClaimsWanted) message()   {}
func (*Heartbeat) message()      {}
func (*HeartbeatReply) message() {}
func (*Ask) message()            {}
func (*Answer) message()         {}
func (*Pull) message()           {}
func (*Tail) message()           {}
func (*Snapshot) message()       {}
func (*SnapshotReply) message()  {}
func (*Offer) message()          {}
func (*OfferReply) message()     {}
func (*Fetch) message()          {}
func (*Fetched) message()        {}
func (*Check) message()          {}
func (*HandOff) message()        {}
func (*Released) message()       {}
func (*Leaving) message()        {}
func (*GivenUp) message()        {}
func (*Roster) message()         {}
func (*PacketCount) message()    {}
func (*Candidacy) message()      {}
func (*Vote) message()           {}
func (*Founded) message()        {}
func (*Hello) message()          {}
func (*Request) message()        {}
func (*Reply) message()          {}
func (*LayoutWanted) message()   {}
func (*Layout) message()         {}
func (*AdminRequest) message()   {}
func (*AdminReply) message()     {}
