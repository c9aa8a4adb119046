package redis

import (
	"context"
	"errors"
	"strings"
	"testing"
)

// Passwords are in no error.
func TestSourceURLs(t *testing.T) {
	for _, address := range []string{
		"", "localhost", "127.0.0.1:6379", "http://:secret@localhost", "redis://:secret@localhost/x", "redis://:sec/ret@localhost", "redis://user:secret@[::1", "redis://:secret@localhost/-1",
		"redis://user:1/secret@localhost", "redis://user:1?secret@localhost", "redis://user:1#secret@localhost", "redis://localhost?password=secret",
	} {
		s, err := DialSource(context.Background(), address, "")
		if err == nil || strings.Contains(err.Error(), "sec") {
			t.Errorf("%s: %v, %v", address, s, err)
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := DialSource(ctx, "redis://localhost:1", "secret"); !errors.Is(err, context.Canceled) {
		t.Errorf("interrupted: %v", err)
	}
}
