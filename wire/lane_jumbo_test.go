package wire

import (
	"errors"
	"testing"
)

func TestJumboFramesHaveTheirOwnRoom(t *testing.T) {
	l := newLane(1, nil, 100, 200)
	send := func(sizeBytes int, want error) {
		t.Helper()
		if got := l.send(make(encoded, sizeBytes)); !errors.Is(got, want) {
			t.Errorf("a frame of %d bytes: got %v, want %v", sizeBytes, got, want)
		}
	}
	send(600, ErrFrameTooLarge)
	l.allowJumbo(1000)
	send(1100, ErrFrameTooLarge)
	for range 2 {
		send(600, nil)
		send(100, nil)
		send(100, nil)
		batch, _ := l.take()
		send(600, ErrQueueFull)
		send(1, ErrQueueFull)
		l.release(batch)
	}
}
