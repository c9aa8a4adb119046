package subscription

import (
	"sync"
	"sync/atomic"
)

const (
	// backlogBytesMax bounds the memory of the messages that wait for all clients of a server together.
	backlogBytesMax = 256 << 20
	// messageBytes is the memory of a message besides its texts, and deliveryBytes that of its place in an inbox, with the spare room.
	messageBytes  = 64
	deliveryBytes = 64
)

// message is a published message or a keyspace notification. Its subscribers share it, so its texts must not be modified.
type message struct {
	channel, payload string
	waiting          atomic.Int32 // waiting counts its deliveries in all inboxes.
}

// sizeBytes allows for the allocator, which rounds sizes up.
func (m *message) sizeBytes() int { return messageBytes + (len(m.channel)+len(m.payload))*5/4 }

// backlog accounts for the memory of all inboxes of a server. A message counts once, however many clients wait for it.
type backlog struct {
	sizeBytes atomic.Int64
	inboxes   sync.Map // inboxes has the open inboxes as its keys.
}

func (b *backlog) hold(d Delivery) {
	b.sizeBytes.Add(deliveryBytes)
	if d.waiting.Add(1) == 1 {
		b.sizeBytes.Add(int64(d.message.sizeBytes()))
	}
}

func (b *backlog) release(list []Delivery) {
	sizeBytes := len(list) * deliveryBytes
	for _, d := range list {
		if d.waiting.Add(-1) == 0 {
			sizeBytes += d.message.sizeBytes()
		}
	}
	b.sizeBytes.Add(-int64(sizeBytes))
}

// shed disconnects the clients that are furthest behind, until the backlog is within its limit.
func (b *backlog) shed() {
	for b.sizeBytes.Load() > backlogBytesMax {
		var longest *Inbox
		longestBytes := 0
		for key := range b.inboxes.Range {
			in := key.(*Inbox)
			if sizeBytes := in.WaitingBytes(); sizeBytes > longestBytes {
				longest, longestBytes = in, sizeBytes
			}
		}
		if longest == nil {
			return
		}
		longest.overflow()
	}
}
