package redis

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
)

// Limits on a command. The smaller ones apply before authentication, as in Redis.
const (
	argsMax            = 1 << 19
	argsMaxBeforeAuth  = 10
	bytesMaxBeforeAuth = 16 << 10
	// Each word beyond manyWords lets a command be longer by manyWordsBytes, for commands with many keys.
	manyWords      = 1024
	manyWordsBytes = 128
	// skippedMax is the largest oversized argument that is skipped so that the connection can stay open. It is the largest that Redis
	// accepts.
	skippedMax = 512 << 20
	// lineMax bounds a line, as in Redis: an inline command, or a length.
	lineMax = 64 << 10
	// bufferBytes is the read buffer that every connection holds.
	bufferBytes = 8 << 10
	// shortBytes fits the arguments of most read commands.
	shortBytes = 96
	// stepBytes is the first allocation for an argument that has not arrived yet.
	stepBytes = 64 << 10
)

// protocolError means that the input is not valid RESP. No further command can be read after it.
type protocolError string

// Error returns Redis's wording.
func (e protocolError) Error() string { return "Protocol error: " + string(e) }

// errTooLong means that a reply from a Source exceeded the limit and was skipped.
var errTooLong = errors.New("the reply is too long")

// errHTTP ends a connection without a reply, as Redis does. A web page can make a browser post to a loopback port, and the lines of
// the body would run as inline commands.
var errHTTP = errors.New("the client speaks HTTP")

// tlsHandshake begins a TLS connection, for example from a Go client that tries a node's TCP port. Its random bytes must not run as
// commands.
var tlsHandshake = []byte{22, 3}

// reader reads commands.
type reader struct {
	in       *bufio.Reader
	argsMax  int
	bytesMax int    // bytesMax bounds the total size of a command's arguments.
	inside   bool   // inside means that a command has begun.
	first    []byte // first is the first word of the last command, even if that was over a limit.
}

func newReader(in io.Reader) *reader {
	return &reader{in: bufio.NewReaderSize(in, bufferBytes), argsMax: argsMaxBeforeAuth, bytesMax: bytesMaxBeforeAuth}
}

// read returns the next command's name and arguments in newly allocated memory. After a replyError, for a command over a limit, reading can
// continue. A protocolError, errHTTP or I/O error ends the connection.
func (r *reader) read() (args [][]byte, err error) {
	for len(args) == 0 {
		r.inside, r.first = false, nil
		line, err := r.line()
		if err != nil {
			return nil, err
		}
		switch {
		case len(line) > 0 && line[0] == '*':
			args, err = r.multibulk(line[1:])
		case bytes.HasPrefix(line, tlsHandshake):
			err = protocolError("this port does not use TLS")
		default:
			args, err = r.inline(line)
		}
		if err != nil {
			return nil, err
		}
	}
	if name := args[0]; len(name) == 4 && bytes.EqualFold(name, []byte("post")) || len(name) == 5 && bytes.EqualFold(name, []byte("host:")) {
		return nil, errHTTP
	}
	return args, nil
}

// name returns the name of the last command; "" for an unknown one.
func (r *reader) name() string {
	if c := commandOf(r.first); c != nil {
		return c.name
	}
	return ""
}

// peek returns the name and the first argument of the next command, as far as they have arrived. They are a hint: it checks no syntax, and
// an argument with a line break is cut. They are valid until the next read.
func (r *reader) peek() (name, first []byte) {
	rest, _ := r.in.Peek(r.in.Buffered()) // it reads nothing, and so cannot fail
	var lines [5][]byte                   // the number of words, then the length and the text of two
	for i := range lines {
		lines[i], rest, _ = bytes.Cut(rest, []byte("\r\n"))
	}
	return lines[2], lines[4]
}

// isInside reports whether a part of a command has arrived, and not all of it.
func (r *reader) isInside() bool { return r.inside || r.in.Buffered() > 0 }

// isBeforeAuth reports whether the smaller limits apply. Exceeding those closes the connection.
func (r *reader) isBeforeAuth() bool { return r.argsMax == argsMaxBeforeAuth }

// overLimit returns the error for a command of the given size, or nil if it is within the limits.
func (r *reader) overLimit(words, sizeBytes int) error {
	bytesMax := r.bytesMax + max(words-manyWords, 0)*manyWordsBytes
	switch {
	case words > r.argsMax && r.isBeforeAuth():
		return protocolError("unauthenticated multibulk length")
	case words > r.argsMax:
		return replyError(fmt.Sprintf("ERR the command has %d words, and the limit is %d words: split it into several commands", words, r.argsMax))
	case sizeBytes > r.bytesMax && r.isBeforeAuth():
		return protocolError("unauthenticated bulk length")
	case sizeBytes > bytesMax:
		return replyError(fmt.Sprintf("ERR the command is longer than the limit of %d bytes: split it, or raise -limits session= of sessnode serve", bytesMax))
	}
	return nil
}

// inline returns the words of a command that is typed as one line.
func (r *reader) inline(line []byte) ([][]byte, error) {
	args, ok := splitInline(line)
	if !ok {
		return nil, protocolError("unbalanced quotes in request")
	}
	sizeBytes := 0
	for _, a := range args {
		sizeBytes += len(a)
	}
	if len(args) > 0 {
		r.first = args[0]
	}
	return args, r.overLimit(len(args), sizeBytes)
}

// multibulk reads the words of a command, whose number is given in digits.
func (r *reader) multibulk(digits []byte) ([][]byte, error) {
	count, ok := parseLength(digits)
	if !ok {
		return nil, protocolError("invalid multibulk length")
	}
	r.inside = true
	body := make([]byte, 0, shortBytes)
	var room [8]int
	ends := room[:0] // ends has the offset in body at which each word ends.
	refusal := r.overLimit(count, 0)
	if refusal != nil && r.isBeforeAuth() {
		return nil, refusal
	}
	for i := range count {
		size, err := r.bulkLength()
		if err != nil {
			return nil, err
		}
		if refusal == nil {
			refusal = r.overLimit(count, len(body)+size)
		}
		switch {
		case refusal == nil || i == 0 && size <= shortBytes:
			body, err = r.appendBody(body, size)
			if ends = append(ends, len(body)); i == 0 {
				r.first = body
			}
		case r.isBeforeAuth():
			return nil, refusal
		default:
			body = nil
			_, err = r.in.Discard(size)
		}
		if err != nil {
			return nil, err
		}
		if err := r.lineEnd(); err != nil {
			return nil, err
		}
	}
	if refusal != nil {
		return nil, refusal
	}
	args, start := make([][]byte, len(ends)), 0
	for i, end := range ends {
		args[i], start = body[start:end:end], end
	}
	return args, nil
}

// bulkLength reads the line that gives the length of the next word.
func (r *reader) bulkLength() (int, error) {
	line, err := r.line()
	switch {
	case err != nil:
		return 0, err
	case len(line) == 0:
		return 0, protocolError("expected '$', got ' '") // an error cannot hold the line break
	case line[0] != '$':
		return 0, protocolError("expected '$', got '" + string(line[:1]) + "'")
	}
	size, ok := parseLength(line[1:])
	if !ok || size < 0 || size > skippedMax {
		return 0, protocolError("invalid bulk length")
	}
	return size, nil
}

// appendBody appends the next size bytes to body. Memory for a long argument is taken as it arrives.
func (r *reader) appendBody(body []byte, size int) ([]byte, error) {
	for size > 0 {
		n := min(size, max(stepBytes, len(body)))
		if free := cap(body) - len(body); free < n {
			body = append(make([]byte, 0, len(body)+max(n, len(body)/4)), body...)
		}
		start := len(body)
		body = body[:start+n]
		if _, err := io.ReadFull(r.in, body[start:]); err != nil {
			return nil, err
		}
		size -= n
	}
	return body, nil
}

// line returns the next line without its end. It is valid until the next read.
func (r *reader) line() ([]byte, error) {
	line, err := r.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		line, err = r.longLine(bytes.Clone(line))
	}
	return bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\n")), []byte("\r")), err
}

// longLine reads the rest of a line that does not fit into the buffer.
func (r *reader) longLine(line []byte) ([]byte, error) {
	r.inside = true
	limit := lineMax
	if r.isBeforeAuth() {
		limit = bytesMaxBeforeAuth
	}
	for len(line) <= limit {
		b, err := r.in.ReadByte()
		if err != nil || b == '\n' {
			return line, err
		}
		line = append(line, b)
	}
	switch line[0] {
	case '*':
		return nil, protocolError("too big mbulk count string")
	case '$':
		return nil, protocolError("too big bulk count string")
	}
	return nil, protocolError("too big inline request")
}

// lineEnd reads the end of an argument.
func (r *reader) lineEnd() error {
	end, err := r.in.Peek(2)
	if err != nil {
		return err
	}
	if string(end) != "\r\n" {
		return protocolError("an argument is longer than its length says")
	}
	_, err = r.in.Discard(len(end))
	return err
}

// parseLength parses a length of at most 31 bits, without a plus or leading zeros. Every negative length gives -1.
func parseLength(text []byte) (n int, ok bool) {
	digits, negative := bytes.CutPrefix(text, []byte("-"))
	if len(digits) == 0 || len(digits) > 18 || digits[0] == '0' && len(text) > 1 {
		return 0, false
	}
	var value int64
	for _, d := range digits {
		if d < '0' || d > '9' {
			return 0, false
		}
		value = 10*value + int64(d-'0')
	}
	if negative {
		return -1, true
	}
	return int(value), value <= math.MaxInt32
}
