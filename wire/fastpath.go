package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"
)

// FastLane is the lane with a fast path. While few of its frames are under way, they travel in datagrams: the goroutine that reads the
// socket handles a frame and sends the answer, where a QUIC stream needs five goroutines and a packet of its own to acknowledge it.
//
// The lane stays reliable and ordered. Both ends number its frames, and the receiver acknowledges them. Frames that are not acknowledged
// in time are sent again on the lane's stream, and so is everything after them until the peer has acknowledged it all.
const FastLane = 1

const (
	// flightsMax is the maximum number of datagrams with unacknowledged frames. Beyond it, frames take the stream: QUIC has congestion
	// control, and puts more of them into a packet. It equals quic-go's initial congestion window, and its queue for non-QUIC packets.
	flightsMax = 32
	// typeResume is the type of the frame that precedes repeated frames on the stream. Its payload is the number of the first one.
	typeResume = 96
)

// fastSender decides which way the frames of the lane take. It keeps those that datagrams carried until they are acknowledged.
type fastSender struct {
	open     bool     // frames take datagrams; otherwise the stream
	next     uint64   // number of the next frame to be queued, on either way
	acked    uint64   // the peer has handled all frames below it. Invariant: acked <= next
	queue    []byte   // frames for the next datagrams
	queued   uint64   // number of frames in queue
	inFlight []flight // oldest first; flightsMax at most
	spare    [][]byte // buffers of acknowledged flights, for reuse
}

// flight is the frames of one datagram that are not acknowledged yet.
type flight struct {
	first, end uint64 // numbers of the first frame and of the one after the last
	frames     []byte
	sentAt     time.Duration
}

// add queues the frame of m for the next datagram. If it fits none, add returns it instead.
func (s *fastSender) add(m Appender) (large encoded) {
	before := len(s.queue)
	s.queue = m.AppendFrame(s.queue)
	if frame := s.queue[before:]; len(frame) > datagramFramesMax {
		large = append(encoded(nil), frame...)
		s.queue = s.queue[:before]
		return large
	}
	s.next++
	s.queued++
	return nil
}

// blocked reports whether queued frames cannot leave in a datagram, because too many are unacknowledged.
func (s *fastSender) blocked() bool { return s.queued > 0 && len(s.inFlight) == flightsMax }

// pack appends the number and total length of the queued frames that fit into room bytes, and these frames, to b.
func (s *fastSender) pack(b []byte, room int, now time.Duration) []byte {
	first := s.next - s.queued
	frames, n := s.queue, s.queued
	if len(frames) > room {
		frames, n = cutFrames(frames, room)
	}
	b = binary.AppendUvarint(b, first)
	b = binary.AppendUvarint(b, uint64(len(frames)))
	b = append(b, frames...)
	if n == 0 {
		return b
	}
	var kept []byte
	if last := len(s.spare) - 1; last >= 0 {
		kept, s.spare = s.spare[last][:0], s.spare[:last]
	}
	s.inFlight = append(s.inFlight, flight{first: first, end: first + n, frames: append(kept, frames...), sentAt: now})
	s.queue = s.queue[:copy(s.queue, s.queue[len(frames):])]
	s.queued -= n
	return b
}

// cutFrames returns the whole frames at the start of b that fit into room bytes, and their number.
func cutFrames(b []byte, room int) (frames []byte, n uint64) {
	rest := b
	for {
		_, after, err := ParseFrame(rest, len(rest))
		if err != nil || len(b)-len(after) > room {
			return b[:len(b)-len(rest)], n
		}
		rest = after
		n++
	}
}

// ack notes that the peer has handled all frames below end.
func (s *fastSender) ack(end uint64) {
	if end <= s.acked || end > s.next {
		return
	}
	s.acked = end
	done := 0
	for done < len(s.inFlight) && s.inFlight[done].end <= end {
		s.spare = append(s.spare, s.inFlight[done].frames)
		done++
	}
	s.inFlight = s.inFlight[:copy(s.inFlight, s.inFlight[done:])]
}

// overdue reports whether frames sent before then are not acknowledged.
func (s *fastSender) overdue(then time.Duration) bool {
	return len(s.inFlight) > 0 && s.inFlight[0].sentAt < then
}

// close makes frames take the stream, and returns what must go there first: everything that is not acknowledged or not sent yet.
func (s *fastSender) close() []byte {
	first := s.next - s.queued
	if len(s.inFlight) > 0 {
		first = s.inFlight[0].first
	}
	b, mark := BeginFrame(nil, typeResume)
	b = EndFrame(binary.AppendUvarint(b, first), mark)
	for _, f := range s.inFlight {
		b = append(b, f.frames...)
	}
	b = append(b, s.queue...)
	*s = fastSender{next: s.next, acked: s.acked}
	return b
}

// cutFast returns the frames of the fast lane in a datagram, the number of the first one, and what follows them.
func cutFast(b []byte) (first uint64, fast, rest []byte, err error) {
	first, b, err = cutUvarint(b)
	if err != nil {
		return 0, nil, nil, err
	}
	size, b, err := cutUvarint(b)
	if err != nil || size > uint64(len(b)) {
		return 0, nil, nil, errors.Join(ErrFrameShort, err)
	}
	return first, b[:size], b[size:], nil
}

// fastReceiver puts the frames of both ways in order and drops repeated ones.
type fastReceiver struct {
	next     uint64 // number of the next frame for the handler
	onStream uint64 // number of the next frame on the stream. Invariant: onStream <= next
}

// fromDatagram returns those of a datagram's frames that are next. first is the number of the first one. If an earlier datagram is
// missing, it returns none: the sender will repeat them all on the stream.
func (r *fastReceiver) fromDatagram(first uint64, frames []Frame) []Frame {
	if first > r.next || first+uint64(len(frames)) <= r.next {
		return nil
	}
	frames = frames[r.next-first:]
	r.next += uint64(len(frames))
	return frames
}

var errResume = fmt.Errorf("%w: frames are missing on a lane", ErrProtocol)

// fromStream returns the frames that are next, in the memory of frames.
func (r *fastReceiver) fromStream(frames []Frame) ([]Frame, error) {
	fresh := frames[:0]
	for _, f := range frames {
		if f.Type == typeResume {
			first, rest, err := cutUvarint(f.Payload)
			if err != nil || len(rest) > 0 || first > r.next {
				return nil, errors.Join(errResume, err)
			}
			r.onStream = first
			continue
		}
		if r.onStream == r.next {
			fresh = append(fresh, f)
			r.next++
		}
		r.onStream++
	}
	return fresh, nil
}
