package importer

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/sessnode/sessnode/internal/redis/redistls"
	"github.com/sessnode/sessnode/redis/internal/protocol"
)

// Source is a connection to a Redis server whose keys are imported. Only one goroutine may use it.
type Source struct {
	sourceURL
	about sourceInfo // about is what the server reported when the connection was made.

	conn net.Conn
	in   *protocol.Reader
	out  *bufio.Writer
}

const (
	sourceDialTimeout = 10 * time.Second
	sourceTimeout     = 30 * time.Second // sourceTimeout bounds one exchange.
)

// Dial implements redis.DialSource, whose comment explains the address.
func Dial(ctx context.Context, address, password string) (*Source, error) {
	u, err := parseSourceURL(address)
	if err != nil {
		return nil, err
	}
	var secure *redistls.Client
	if u.scheme == "rediss" {
		host, _, _ := net.SplitHostPort(u.address) // parseSourceURL has joined them.
		if secure, err = redistls.NewClient(u.tls, host); err != nil {
			return nil, fmt.Errorf("redis: %w", err)
		}
	}
	s := &Source{sourceURL: u}
	if err := s.dial(ctx, secure); err != nil {
		return nil, err
	}
	s.in, s.out = protocol.NewReader(s.conn), bufio.NewWriter(s.conn)
	if err = s.login(ctx, cmp.Or(password, u.password), secure); err == nil {
		s.about, err = s.inspect(ctx)
	}
	if err != nil {
		_ = s.conn.Close()
		return nil, s.failed(err)
	}
	return s, nil
}

// dial makes the connection. secure is nil unless it has TLS.
func (s *Source) dial(ctx context.Context, secure *redistls.Client) error {
	ctx, cancel := context.WithTimeout(ctx, sourceDialTimeout)
	defer cancel()
	network := "tcp"
	if s.scheme == "unix" {
		network = "unix"
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, s.address)
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("redis at %s does not answer: %w", s.address, err)
	}
	if err != nil || secure == nil {
		s.conn = conn
		return err
	}
	if s.conn, err = secure.Handshake(ctx, conn); err != nil {
		_ = conn.Close()
		return s.failed(err)
	}
	return nil
}

// login makes the first exchange, which is also where a disagreement about TLS shows.
func (s *Source) login(ctx context.Context, password string, secure *redistls.Client) error {
	first := [][]string{{"SELECT", strconv.Itoa(s.database)}}
	switch {
	case s.user != "": // a user without a password accepts any
		first = append([][]string{{"AUTH", s.user, password}}, first...)
	case password != "":
		first = append([][]string{{"AUTH", password}}, first...)
	}
	replies, err := s.roundTrip(ctx, first...)
	switch {
	case err == nil || ctx.Err() != nil:
	case secure != nil:
		return secure.Explain(err)
	case s.scheme == "redis":
		return fmt.Errorf("%w; if this port has TLS, write rediss:// instead of redis://", err)
	}
	for _, r := range replies {
		err = cmp.Or(err, r.Err)
	}
	return err
}

// Close ends the connection.
func (s *Source) Close() error { return s.conn.Close() }

// failed names the server in an error.
func (s *Source) failed(err error) error { return fmt.Errorf("redis at %s: %w", s.address, err) }

// failedCommand names the server, a command and its first argument in an error.
func (s *Source) failedCommand(command []string, err error) error {
	return s.failed(fmt.Errorf("%s %.64q: %w", command[0], command[1], err))
}

// roundTrip sends commands as one pipeline, and returns their replies.
func (s *Source) roundTrip(ctx context.Context, commands ...[]string) ([]protocol.Received, error) {
	_ = s.conn.SetDeadline(time.Now().Add(sourceTimeout))
	defer context.AfterFunc(ctx, func() { _ = s.conn.SetDeadline(time.Unix(1, 0)) })()
	for _, words := range commands {
		fmt.Fprintf(s.out, "*%d\r\n", len(words))
		for _, w := range words {
			fmt.Fprintf(s.out, "$%d\r\n%s\r\n", len(w), w)
		}
	}
	err := s.out.Flush()
	replies := make([]protocol.Received, len(commands))
	for i := range replies {
		if err == nil {
			replies[i], err = s.in.ReadReply()
		}
	}
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	return replies, nil
}
