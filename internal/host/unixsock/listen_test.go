//go:build unix

package unixsock_test

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/internal/host/unixsock"
)

func TestListen(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, mode := range []fs.FileMode{0o600, 0o666} { // the second finds the socket of the first
		l, err := unixsock.Listen("s", mode)
		if err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat("s"); err != nil || info.Mode().Perm() != mode {
			t.Errorf("got %v, %v, want mode %v", info, err, mode)
		}
		if _, err := unixsock.Listen("s", mode); !errors.Is(err, unixsock.ErrTaken) {
			t.Errorf("a socket in use: got %v, want ErrTaken", err)
		}
		l.(*net.UnixListener).SetUnlinkOnClose(false) // as if its process were killed
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestListenRefuses(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.WriteFile("file", []byte("precious"), 0o600), os.Symlink("file", "link")); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]error{
		"": unixsock.ErrPath, "@abstract": unixsock.ErrPath, strings.Repeat("x", 200): unixsock.ErrPath,
		"file": unixsock.ErrTaken, "link": unixsock.ErrTaken, "nowhere/s": fs.ErrNotExist,
	} {
		if _, err := unixsock.Listen(path, 0o600); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", path, err, want)
		}
	}
	if text, err := os.ReadFile("link"); string(text) != "precious" {
		t.Errorf("the file has %q, %v", text, err)
	}
}
