package redis

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"time"

	"github.com/sessnode/sessnode/internal/redis/redistls"
)

// Source is a connection to a Redis server whose sessions are imported; see [Server.TakeOver]. Only one goroutine may use it.
type Source struct {
	*origin // origin is a pointer, so that Source is comparable.
	conn    net.Conn
	in      *reader
	out     *bufio.Writer
}

// origin identifies the server behind a Source.
type origin struct {
	sourceURL
	about sourceInfo // about is what the server reported when the connection was made.
}

const (
	sourceDialTimeout = 10 * time.Second
	sourceTimeout     = 30 * time.Second // sourceTimeout bounds one exchange.
	// sourceBytesMax and sourceListMax bound how much of a reply is kept. The rest is skipped.
	sourceBytesMax = 4 << 20
	sourceListMax  = 1 << 20
	sourceDepthMax = 4 // sourceDepthMax bounds the nesting of arrays, as in the reply to HELLO.
)

// DialSource connects to redis://[USER[:PASSWORD]@]HOST[:PORT][/DATABASE], rediss:// for TLS, or unix://PATH. A non-empty password
// overrides the one in the URL. Errors never contain the password. The URL may have only these parameters:
//
//   - db=DATABASE
//   - cluster=node: import the keys of one primary of a Redis Cluster, which is refused otherwise
//   - same-as=ADDRESS: an earlier import reached this Redis at that HOST:PORT or socket; may be repeated
//   - same-as=none: earlier imports that [Server.TakeOver] does not recognize were from another Redis
//   - ssl_ca_certs=FILE: trust these certificate authorities as well as the system's
//   - ssl_certfile=FILE and ssl_keyfile=FILE: present this client certificate; the first file may have the key too
//   - ssl_check_hostname=false: accept a trusted certificate for any name
//   - ssl_cert_reqs=none or skip_verify=true: accept any certificate
//
// A server that is loading its data is refused, and so is a replica that is not in sync.
func DialSource(ctx context.Context, address, password string) (*Source, error) {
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
	s := &Source{origin: &origin{sourceURL: u}}
	if err := s.dial(ctx, secure); err != nil {
		return nil, err
	}
	s.in, s.out = newReader(s.conn), bufio.NewWriter(s.conn)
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
		err = cmp.Or(err, r.err)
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

// sourceReply is a reply from Redis. A null has neither text nor list.
type sourceReply struct {
	text []byte
	list []sourceReply
	err  error // err is a replyError, or errTooLong if the reply is larger than any session.
}

// number returns an integer reply.
func (r sourceReply) number() (int64, error) {
	n, ok := parseInt(r.text)
	if r.err == nil && !ok {
		return 0, protocolError(fmt.Sprintf("the reply %.20q is not a number", r.text))
	}
	return n, r.err
}

// roundTrip sends commands as one pipeline, and returns their replies.
func (s *Source) roundTrip(ctx context.Context, commands ...[]string) ([]sourceReply, error) {
	_ = s.conn.SetDeadline(time.Now().Add(sourceTimeout))
	defer context.AfterFunc(ctx, func() { _ = s.conn.SetDeadline(time.Unix(1, 0)) })()
	for _, words := range commands {
		fmt.Fprintf(s.out, "*%d\r\n", len(words))
		for _, w := range words {
			fmt.Fprintf(s.out, "$%d\r\n%s\r\n", len(w), w)
		}
	}
	err := s.out.Flush()
	replies := make([]sourceReply, len(commands))
	for i := range replies {
		if err == nil {
			replies[i], err = s.in.reply(sourceDepthMax)
		}
	}
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	return replies, nil
}

// reply reads a RESP2 reply, with arrays nested at most depth deep.
func (r *reader) reply(depth int) (reply sourceReply, err error) {
	line, err := r.line()
	if err != nil {
		return reply, err
	}
	kind, rest := byte(0), []byte(nil)
	if len(line) > 0 {
		kind, rest = line[0], line[1:]
	}
	switch kind {
	case '+', ':':
		reply.text = bytes.Clone(rest)
		return reply, nil
	case '-':
		reply.err = replyError(rest)
		return reply, nil
	}
	size, ok := parseLength(rest)
	switch {
	case !ok || kind != '$' && (kind != '*' || depth == 0):
		return reply, protocolError(fmt.Sprintf("a reply begins with %.20q: is this a Redis server?", line))
	case size < 0:
		return reply, nil
	case kind == '*':
		return r.replies(size, depth-1)
	case size > sourceBytesMax:
		reply.err = errTooLong
		_, err = io.CopyN(io.Discard, r.in, int64(size))
	default:
		reply.text, err = r.appendBody([]byte{}, size)
	}
	if err == nil {
		err = r.lineEnd()
	}
	return reply, err
}

// replies reads the elements of an array. An error among them becomes the error of the whole reply.
func (r *reader) replies(count, depth int) (reply sourceReply, err error) {
	for i := range count {
		element, err := r.reply(depth)
		switch {
		case err != nil:
			return reply, err
		case i < sourceListMax:
			reply.list = append(reply.list, element)
			reply.err = cmp.Or(reply.err, element.err)
		default:
			reply.err = errTooLong
		}
	}
	return reply, nil
}
