package quicsock

import (
	"bytes"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	retryEvery      = 10 * time.Millisecond
	retriesMax      = 100     // after the last refused packet to an address
	backlogPackets  = 16      // for each address; the oldest is dropped
	backlogBytesMax = 1 << 20 // for all; beyond it a packet is not kept
	backlogAddrsMax = 256     // likewise
)

// backlog keeps the last refused QUIC packets to each address, and sends them as soon as the system takes packets again.
//
// A connection whose congestion window is full sends only probes, at intervals that double (RFC 9002, section 6.2). After an outage of
// 200 ms it would be silent for another 200 ms, which is enough for a failover. The acknowledgment of one of these packets ends the wait.
type backlog struct {
	send func(b, oob []byte, to net.Addr) error

	mu        sync.Mutex // guards the fields below
	queues    map[string]*queue
	sizeBytes int
	scheduled bool // a timer will call retry, or retry is running. It ends by itself when the queues are empty
}

type queue struct {
	packets []packet // oldest first; never empty
	retries int
}

type packet struct {
	data, oob []byte
	to        net.Addr
}

// keep copies a packet into the queue of an address.
func (l *backlog) keep(address string, p packet) {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := l.queues[address]
	if l.sizeBytes+len(p.data) > backlogBytesMax || q == nil && len(l.queues) == backlogAddrsMax {
		return
	}
	if q == nil {
		q = &queue{}
		l.queues[address] = q
	}
	if len(q.packets) == backlogPackets {
		l.sizeBytes -= len(q.packets[0].data)
		q.packets = slices.Delete(q.packets, 0, 1)
	}
	q.packets, q.retries = append(q.packets, packet{bytes.Clone(p.data), bytes.Clone(p.oob), p.to}), 0
	l.sizeBytes += len(p.data)
	if !l.scheduled {
		l.scheduled = true
		time.AfterFunc(retryEvery, l.retry)
	}
}

// retry tries the newest packet to each address, and if the system takes it, the others.
func (l *backlog) retry() {
	for address, newest := range l.newest() {
		err := l.send(newest.data, newest.oob, newest.to)
		_, refused := systemError(err)
		for _, p := range l.take(address, refused) {
			if err == nil && &p.data[0] != &newest.data[0] {
				_ = l.send(p.data, p.oob, p.to) // already counted as lost
			}
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.scheduled = len(l.queues) > 0
	if l.scheduled {
		time.AfterFunc(retryEvery, l.retry)
	}
}

func (l *backlog) newest() map[string]packet {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := make(map[string]packet, len(l.queues))
	for address, q := range l.queues {
		all[address] = q.packets[len(q.packets)-1]
	}
	return all
}

// take removes and returns the packets to an address, unless it was refused again and has retries left.
func (l *backlog) take(address string, refused bool) []packet {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := l.queues[address]
	q.retries++
	if refused && q.retries < retriesMax {
		return nil
	}
	delete(l.queues, address)
	for _, p := range q.packets {
		l.sizeBytes -= len(p.data)
	}
	return q.packets
}
