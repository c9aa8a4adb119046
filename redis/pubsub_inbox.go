package redis

import (
	"slices"
	"sync"

	"github.com/sessnode/sessnode/internal/background"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// A subscriber that reads slowly must not delay the others. So a follower never writes to a connection, but leaves each message in a
// bounded inbox.

// inboxBytesMax bounds the messages that wait for one client, like Redis's client-output-buffer-limit. Past it the client is disconnected.
const inboxBytesMax = 32 << 20

// inbox has the messages that wait for a client.
type inbox struct {
	arrived    chan struct{} // arrived has one element when list may have entries.
	backlog    *backlog
	disconnect func() // disconnect does not block.

	mu         sync.Mutex // mu guards the fields below.
	list       []delivery
	sizeBytes  int
	overflowed bool
}

// delivery is a message for one subscription.
type delivery struct {
	*message
	to channel
}

func (d delivery) sizeBytes() int {
	return messageBytes + deliveryBytes + len(d.to.Name) + len(d.channel) + len(d.payload)
}

// encode encodes the message.
func (d delivery) encode(r *protocol.Reply) {
	if d.to.IsPattern {
		r.Push(4)
		r.Text("pmessage")
		r.Text(d.to.Name)
	} else {
		r.Push(3)
		r.Text("message")
	}
	r.Text(d.channel)
	r.Text(d.payload)
}

// put adds a message, or disconnects a client that has too many waiting.
func (in *inbox) put(d delivery) {
	in.mu.Lock()
	fits := !in.overflowed && in.sizeBytes+d.sizeBytes() <= inboxBytesMax
	if fits {
		in.list, in.sizeBytes = append(in.list, d), in.sizeBytes+d.sizeBytes()
		in.backlog.hold(d)
	}
	in.mu.Unlock()
	if !fits {
		in.overflow()
	}
	background.Signal(in.arrived)
}

// overflow drops the waiting messages and all later ones, and disconnects the client.
func (in *inbox) overflow() {
	in.mu.Lock()
	isFirst := !in.overflowed
	in.overflowed = true
	in.mu.Unlock()
	if isFirst {
		in.disconnect()
	}
	in.discard()
}

func (in *inbox) discard() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.backlog.release(in.list)
	in.list, in.sizeBytes = nil, 0
}

func (in *inbox) waitingBytes() int {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.sizeBytes
}

// take removes the oldest messages, about as many as fit into batchBytes.
func (in *inbox) take(batchBytes int) (batch []delivery) {
	in.mu.Lock()
	count, sizeBytes := 0, 0
	for ; count < len(in.list) && sizeBytes < batchBytes; count++ {
		sizeBytes += in.list[count].sizeBytes()
	}
	batch = slices.Clone(in.list[:count])
	in.backlog.release(batch)
	clear(in.list[:count])
	in.list, in.sizeBytes = in.list[count:], in.sizeBytes-sizeBytes
	hasMore := len(in.list) > 0
	if !hasMore {
		in.list = nil
	}
	in.mu.Unlock()
	if hasMore {
		background.Signal(in.arrived)
	}
	return batch
}

func (in *inbox) hasOverflowed() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.overflowed
}
