package redis

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
)

// text describes a reply.
func (r sourceReply) String() string {
	switch {
	case r.err != nil:
		return "error " + r.err.Error()
	case r.list != nil:
		return fmt.Sprint(r.list)
	case r.text == nil:
		return "null"
	}
	return string(r.text)
}

func TestSourceReplies(t *testing.T) {
	large := "$5000000\r\n" + strings.Repeat("x", 5000000) + "\r\n"
	for in, want := range map[string]string{
		"+OK\r\n":                             "OK",
		":-2\r\n":                             "-2",
		"-NOAUTH Who?\r\n":                    "error NOAUTH Who?",
		"$5\r\na\r\nbc\r\n":                   "a\r\nbc",
		"$0\r\n\r\n":                          "",
		"$-1\r\n":                             "null",
		"*-1\r\n":                             "null",
		"*2\r\n$1\r\n0\r\n*2\r\n+a\r\n+b\r\n": "[0 [a b]]",
		large:                                 "error " + errTooLong.Error(),
		"*2\r\n+a\r\n" + large:                "error " + errTooLong.Error(),
		"*1050000\r\n" + strings.Repeat("+a\r\n", 1050000): "error " + errTooLong.Error(),
	} {
		r := newReader(strings.NewReader(in + "+next\r\n"))
		got, err := r.reply(sourceDepthMax)
		next, _ := r.reply(sourceDepthMax)
		if err != nil || got.String() != want || next.String() != "next" {
			t.Errorf("%.40q: %.40v, %v, then %v; want %s", in, got, err, next, want)
		}
	}
	for _, in := range []string{"", "\r\n", "HTTP/1.1 400 Bad Request\r\n", "$x\r\n", "$3\r\nabcd\r\n", "$3\r\nab", strings.Repeat("*1\r\n", sourceDepthMax+1) + "+a\r\n", "*99999999999\r\n"} {
		if got, err := newReader(strings.NewReader(in)).reply(sourceDepthMax); err == nil {
			t.Errorf("%q is read as %v", in, got)
		}
	}
}

func FuzzReply(f *testing.F) {
	for _, seed := range []string{"+OK\r\n", "*2\r\n$1\r\n0\r\n*2\r\n+a\r\n-b\r\n", "$5\r\nabcde\r\n", "*1\r\n*1\r\n*1\r\n"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(_ *testing.T, in []byte) { _, _ = newReader(bytes.NewReader(in)).reply(sourceDepthMax) })
}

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
