package redis

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sessnode/sessnode/client/clienttest"
	"github.com/sessnode/sessnode/internal/harness/resp"
)

// FuzzReader reads commands from any text: none exceeds the limits, and each, written again, is read as the same.
func FuzzReader(f *testing.F) {
	for _, text := range []string{
		"*2\r\n$3\r\nGET\r\n$1\r\na\r\n", "PING\r\n", `SET "a\x00\n" b'c\' d'` + "\n", "*1\r\n$9223372036854775807\r\n", "*3\r\n$3\r\nSET\r\n$0\r\n\r\n$2\r\n\r\n\r\n", "*0\r\n*-1\r\n\r\nGET a b\n",
		"*2\r\n$3\r\nGET\r\n$2000\r\n" + strings.Repeat("x", 2000) + "\r\nPING\r\n",
	} {
		f.Add([]byte(text))
	}
	const bytesAllowed = 1000
	f.Fuzz(func(t *testing.T, text []byte) {
		r := newReader(bytes.NewReader(text))
		r.argsMax, r.bytesMax = 20, bytesAllowed
		for {
			args, err := r.read()
			if _, refused := errors.AsType[replyError](err); refused {
				continue
			}
			if err != nil {
				return
			}
			size := len(bytes.Join(args, nil))
			if len(args) == 0 || len(args) > r.argsMax || size > bytesAllowed {
				t.Fatalf("a command of %d words and %d bytes", len(args), size)
			}
			again := newReader(strings.NewReader(written(args)))
			again.argsMax, again.bytesMax = lineMax, lineMax
			got, err := again.read()
			if err != nil || !slices.EqualFunc(got, args, bytes.Equal) {
				t.Fatalf("%q written and read again: %q, %v", args, got, err)
			}
		}
	})
}

// written returns a command as clients send it.
func written(args [][]byte) string {
	var words []string
	for _, a := range args {
		words = append(words, string(a))
	}
	return string(resp.AppendCommand(nil, words...))
}

// textConn is a client that sends a text, takes all replies, and leaves.
type textConn struct {
	net.Conn
	io.Reader
	replies bytes.Buffer
}

func (c *textConn) Read(p []byte) (int, error)      { return c.Reader.Read(p) }
func (c *textConn) Write(p []byte) (int, error)     { return c.replies.Write(p) }
func (c *textConn) RemoteAddr() net.Addr            { return &net.TCPAddr{} }
func (c *textConn) SetReadDeadline(time.Time) error { return nil }
func (c *textConn) Close() error                    { return nil }

// FuzzCommands runs any commands, one a line. All replies are whole.
func FuzzCommands(f *testing.F) {
	for _, lines := range transcripts {
		var commands []string
		for line := range strings.Lines(strings.TrimSpace(lines)) {
			command, _, _ := strings.Cut(line, "→")
			commands = append(commands, strings.TrimSpace(command))
		}
		f.Add(strings.Join(commands, "\n"))
	}
	f.Add("SET l_lock a NX PX 5\nSET l_lock b NX PX 5\nDEL l_lock\nGETEX h EX 1\nSCAN 0 MATCH [a-\nHELLO 3 SETNAME x\nHGETALL h\nSCRIPT LOAD x\nCONFIG GET *\nINFO all")
	store := clienttest.NewStore()
	f.Fuzz(func(t *testing.T, lines string) {
		var text strings.Builder
		for line := range strings.Lines(lines) {
			if words := bytes.Fields([]byte(line)); len(words) > 0 && len(words) <= argsMax {
				text.WriteString(written(words))
			}
		}
		client := &textConn{Reader: strings.NewReader(text.String())}
		server := New(Config{Store: store, Log: slog.New(slog.DiscardHandler)})
		go server.takeCensuses(t.Context())
		server.serve(t.Context(), t.Context(), client)
		replies := testClient{in: bufio.NewReader(&client.replies)}
		for {
			if _, err := replies.parse(); errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatalf("a broken reply to %q: %v", lines, err)
			}
		}
	})
}
