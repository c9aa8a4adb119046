package wire

import (
	"encoding/binary"
	"math/bits"
	"time"
)

// shortFramesMin is how many frames that fit a datagram must follow one that does not before the lane takes datagrams again. Where long
// frames are frequent, QUIC does better: it fills its packets, and hands the kernel several at once.
const shortFramesMin = 32

// busyFor is how long frames take the stream after too many datagrams were under way. A busy lane would otherwise change its way all the
// time, and at each change send flightsMax datagrams' frames twice.
const busyFor = 50 * time.Millisecond

// sizedFrame is an Appender that notes how long its frame is.
type sizedFrame struct {
	Appender
	size int
}

// AppendFrame appends the frame to b.
func (s *sizedFrame) AppendFrame(b []byte) []byte {
	before := len(b)
	b = s.Appender.AppendFrame(b)
	s.size = len(b) - before
	return b
}

// send queues the frame of m for the fast lane. A frame whose payload is longer than smallMax bytes is returned instead, if smallMax is
// below the lane's own limit. due says that the caller must see to a flush.
func (d *datagrams) send(smallMax int, m Appender) (large encoded, due bool, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.fast.open {
		if large = d.fast.add(m); large == nil {
			return nil, d.schedule(), nil
		}
		d.closeFast()
		m = large
	}
	d.onStream.Appender = m
	large, err = d.stream.sendUpTo(smallMax, &d.onStream)
	d.onStream.Appender = nil
	if large != nil || err != nil {
		return large, false, err
	}
	d.fast.next++
	if d.onStream.size > datagramFramesMax {
		d.longAt = d.fast.next
	}
	return nil, d.handler != nil && d.refuse() && d.schedule(), nil
}

// closeFast makes the frames of the fast lane take the stream. mu is held.
func (d *datagrams) closeFast() { d.stream.resume(d.fast.close()) }

// refuse counts a frame that took a stream, and reports whether to ask the peer for a confirmation. mu is held.
func (d *datagrams) refuse() bool {
	if d.sent-d.confirmed <= unconfirmedMax {
		return false
	}
	d.refusals++
	knock := bits.OnesCount(d.refusals) == 1 || d.refusals%knockEveryMax == 0
	d.asks = d.asks || knock
	return knock
}

// unacknowledged returns the bytes of frames of the fast lane that are in datagrams, or wait for them.
func (d *datagrams) unacknowledged() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := len(d.fast.queue)
	for _, f := range d.fast.inFlight {
		n += len(f.frames)
	}
	return n
}

// schedule reports whether the caller must see to a flush: none is to come. mu is held.
func (d *datagrams) schedule() bool {
	due := !d.scheduled
	d.scheduled = true
	return due
}

// add queues the frame of m for the next datagram; it may be lost. accepted is false if it must take another way. due says that the
// caller must see to a flush.
func (d *datagrams) add(m Appender) (accepted, due bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.fast.inFlight) == 0 && d.sent-d.confirmed > unconfirmedMax {
		return false, d.refuse() && d.schedule()
	}
	before := len(d.unsure)
	if d.unsure = m.AppendFrame(d.unsure); len(d.unsure) > datagramFramesMax {
		d.unsure = d.unsure[:before]
		return false, false
	}
	return true, d.schedule()
}

// seal appends the next datagram to b, which must be empty. It returns nothing if none is due; the next frame then needs another flush.
func (d *datagrams) seal(b []byte, now time.Duration) []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.fast.blocked() {
		d.closeFast()
		d.reopenNotBefore = now + busyFor
	}
	if d.fast.queued == 0 && len(d.unsure) == 0 && !d.asks && !d.confirms {
		d.scheduled = false
		return nil
	}
	d.sent++
	b = appendDatagramHeader(b, d.tagOut, d.sent)
	header := len(b)
	b = datagramHead{received: d.received, handled: d.handled, asks: d.asks || d.fast.queued > 0}.append(b)
	b = d.fast.pack(b, datagramFramesMax-len(d.unsure), now)
	b = append(b, d.unsure...)
	d.unsure, d.asks, d.confirms, d.owesSince = d.unsure[:0], false, false, never
	aead, err := d.out.of(d.sent)
	if err != nil {
		panic("wire: BUG: no key for the next datagram: " + err.Error())
	}
	d.out.use(d.sent, aead)
	return aead.Seal(b[:header], d.nonceOf(d.sent), b[header:], b[:header])
}

// nonceOf returns the nonce of a datagram, valid until the next call. mu is held.
func (d *datagrams) nonceOf(number uint64) []byte {
	binary.BigEndian.PutUint64(d.nonce[4:], number)
	return d.nonce[:]
}

// responds reports whether the peer acknowledges frames of the fast lane in time, on either way. The caller is about to send one. due says that
// the caller must see to a flush, which asks a peer that has received no datagram yet.
func (d *datagrams) responds(now time.Duration) (does, due bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if acked := d.fast.acked; acked == d.fast.next || acked >= d.awaitedTo {
		d.awaitedTo, d.awaitedSince = d.fast.next+1, now
	}
	if d.confirmed == 0 {
		return false, d.handler != nil && d.refuse() && d.schedule()
	}
	return now-d.awaitedSince < silentAfter, false
}

// watch reports whether the caller must see to it that upkeep is called.
func (d *datagrams) watch() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	due := !d.watched && d.needsUpkeep()
	d.watched = d.watched || due
	return due
}

// needsUpkeep reports whether something is due later. mu is held.
func (d *datagrams) needsUpkeep() bool { return len(d.fast.inFlight) > 0 || d.owesSince != never }

// upkeep does what is due by time. more says that it must be called again, due that the caller must see to a flush. roundTrip is that of
// the connection.
func (d *datagrams) upkeep(now, roundTrip time.Duration) (more, due bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.fast.overdue(now - lostAfter - 2*roundTrip) {
		d.closeFast()
		d.reopenNotBefore = now + mistrust
	}
	if d.owesSince != never && now-d.owesSince >= confirmAfter {
		d.confirms = true
		due = d.schedule()
	}
	d.watched = d.needsUpkeep()
	return d.watched, due
}
