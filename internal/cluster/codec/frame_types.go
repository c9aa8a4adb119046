package codec

import (
	"fmt"

	"github.com/sessnode/sessnode/replica"
)

// Frame types. The list is append-only: numbers are never reused. Numbers up to 127 take one byte. 0 and 2 are reserved, and
// package store uses 127 on disk.
const (
	// 1–31: between nodes, about membership and claims.
	TypeHello          = 1
	TypeHeartbeat      = 3
	TypeHeartbeatReply = 4
	TypeClaims         = 5
	TypeClaimsWanted   = 6
	TypeAsk            = 7
	TypeAnswer         = 8
	TypeLeaving        = 9
	TypeCandidacy      = 10
	TypeVote           = 11
	TypeFounded        = 12
	TypeReleased       = 13
	TypeGivenUp        = 14
	TypeRoster         = 15
	TypePacketCount    = 16

	// 32–63: between nodes, about the contents of slots.
	TypeUpdate        = 32
	TypeAck           = 33
	TypeFenced        = 34
	TypePull          = 35
	TypeTail          = 36
	TypeSnapshot      = 37
	TypeSnapshotReply = 38
	TypeOffer         = 39
	TypeOfferReply    = 40
	TypeHandOff       = 41
	TypeFetch         = 42
	TypeFetched       = 43
	TypeCheck         = 44

	// 64–95: between clients and nodes. Nodes forward requests with the same types.
	TypeRequest      = 64
	TypeReply        = 65
	TypeLayoutWanted = 66
	TypeLayout       = 67
	TypeAdminRequest = 68
	TypeAdminReply   = 69
)

// TypeNames has the name of every known frame type. It must not be modified.
var TypeNames = map[uint64]string{
	TypeHello:          "Hello",
	TypeHeartbeat:      "Heartbeat",
	TypeHeartbeatReply: "HeartbeatReply",
	TypeClaims:         "Claims",
	TypeClaimsWanted:   "ClaimsWanted",
	TypeAsk:            "Ask",
	TypeAnswer:         "Answer",
	TypeLeaving:        "Leaving",
	TypeCandidacy:      "Candidacy",
	TypeVote:           "Vote",
	TypeFounded:        "Founded",
	TypeReleased:       "Released",
	TypeGivenUp:        "GivenUp",
	TypeRoster:         "Roster",
	TypePacketCount:    "PacketCount",
	TypeUpdate:         "Update",
	TypeAck:            "Ack",
	TypeFenced:         "Fenced",
	TypePull:           "Pull",
	TypeTail:           "Tail",
	TypeSnapshot:       "Snapshot",
	TypeSnapshotReply:  "SnapshotReply",
	TypeOffer:          "Offer",
	TypeOfferReply:     "OfferReply",
	TypeHandOff:        "HandOff",
	TypeFetch:          "Fetch",
	TypeFetched:        "Fetched",
	TypeCheck:          "Check",
	TypeRequest:        "Request",
	TypeReply:          "Reply",
	TypeLayoutWanted:   "LayoutWanted",
	TypeLayout:         "Layout",
	TypeAdminRequest:   "AdminRequest",
	TypeAdminReply:     "AdminReply",
}

// typeOf returns the frame type of a message. It panics if a type of message is missing here.
func typeOf(m replica.Message) uint64 {
	switch m.(type) {
	case *replica.Hello:
		return TypeHello
	case *replica.Heartbeat:
		return TypeHeartbeat
	case *replica.HeartbeatReply:
		return TypeHeartbeatReply
	case *replica.Claims:
		return TypeClaims
	case *replica.ClaimsWanted:
		return TypeClaimsWanted
	case *replica.Ask:
		return TypeAsk
	case *replica.Answer:
		return TypeAnswer
	case *replica.Leaving:
		return TypeLeaving
	case *replica.Candidacy:
		return TypeCandidacy
	case *replica.Vote:
		return TypeVote
	case *replica.Founded:
		return TypeFounded
	case *replica.Released:
		return TypeReleased
	case *replica.GivenUp:
		return TypeGivenUp
	case *replica.Roster:
		return TypeRoster
	case *replica.PacketCount:
		return TypePacketCount
	}
	return typeOfData(m)
}

// typeOfData is typeOf for the messages about sessions.
func typeOfData(m replica.Message) uint64 {
	switch m.(type) {
	case *replica.Update:
		return TypeUpdate
	case *replica.Ack:
		return TypeAck
	case *replica.Fenced:
		return TypeFenced
	case *replica.Pull:
		return TypePull
	case *replica.Tail:
		return TypeTail
	case *replica.Snapshot:
		return TypeSnapshot
	case *replica.SnapshotReply:
		return TypeSnapshotReply
	case *replica.Offer:
		return TypeOffer
	case *replica.OfferReply:
		return TypeOfferReply
	case *replica.HandOff:
		return TypeHandOff
	case *replica.Fetch:
		return TypeFetch
	case *replica.Fetched:
		return TypeFetched
	case *replica.Check:
		return TypeCheck
	case *replica.Request:
		return TypeRequest
	case *replica.Reply:
		return TypeReply
	case *replica.LayoutWanted:
		return TypeLayoutWanted
	case *replica.Layout:
		return TypeLayout
	case *replica.AdminRequest:
		return TypeAdminRequest
	case *replica.AdminReply:
		return TypeAdminReply
	}
	panic(fmt.Sprintf("wire: BUG: no frame type for %T", m))
}
