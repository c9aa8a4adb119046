package probefilter

import (
	"crypto/aes"
	"crypto/cipher"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

// Filter recognizes memberlist's probes of members that have just answered a heartbeat. It is safe for concurrent use.
//
// It parses outgoing packets in the format that all memberlist releases share: a version byte, a nonce, and the message encrypted with
// AES-GCM. The message is a type byte and a MessagePack record.
type Filter struct {
	aead    cipher.AEAD
	records codec.MsgpackHandle
	answers func(member string) bool // answers takes memberlist's name for the member.

	neededUntil atomic.Pointer[time.Time] // neededUntil is the time before which no probe is skipped.
}

// Constants of memberlist's packet format (security.go and net.go in its source).
const (
	encryptionVersion = 1
	nonceBytes        = 12
	probeMessage      = 0
	probeAnswer       = 2
	UserMessage       = 8
)

// ErrSkipped is the send error for a skipped probe. Memberlist treats that probe as answered, because only network errors count
// against a member.
var ErrSkipped = errors.New("the member has just answered a heartbeat")

// New returns a filter for packets encrypted with key. answers reports whether a member has just answered a heartbeat.
func New(key []byte, answers func(member string) bool) (*Filter, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("gossip key: %w", err)
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil, fmt.Errorf("gossip key: %w", err)
	}
	return &Filter{aead: aead, answers: answers}, nil
}

// Decrypt returns the message in a packet; nil if it cannot be read.
func (p *Filter) Decrypt(packet []byte) []byte {
	if len(packet) < 1+nonceBytes || packet[0] != encryptionVersion {
		return nil
	}
	message, _ := p.aead.Open(nil, packet[1:1+nonceBytes], packet[1+nonceBytes:], nil) // nil after an error
	return message
}

// Received notes an incoming message. Any message other than a probe or its answer may ask this node to probe a member that the sender
// cannot reach. Such an indirect probe looks like any other, and must be sent.
func (p *Filter) Received(now time.Time, m []byte) {
	if len(m) == 0 || m[0] != probeMessage && m[0] != probeAnswer {
		p.neededUntil.Store(new(now.Add(time.Second)))
	}
}

// Skips reports whether an outgoing packet is a redundant probe. Probes that piggyback gossip have another type.
func (p *Filter) Skips(now time.Time, packet []byte) bool {
	if until := p.neededUntil.Load(); until != nil && now.Before(*until) {
		return false
	}
	message := p.Decrypt(packet)
	if len(message) == 0 || message[0] != probeMessage {
		return false
	}
	var probe struct{ Node string }
	err := codec.NewDecoderBytes(message[1:], &p.records).Decode(&probe)
	return err == nil && p.answers(probe.Node)
}

// Logger returns a debug-level logger for memberlist that omits ErrSkipped.
func Logger(to *slog.Logger) *log.Logger {
	l := slog.NewLogLogger(to.Handler(), slog.LevelDebug)
	l.SetOutput(quietWriter{l.Writer()})
	return l
}

// quietWriter drops the log lines about skipped probes.
type quietWriter struct{ to io.Writer }

func (w quietWriter) Write(line []byte) (int, error) {
	if strings.Contains(string(line), ErrSkipped.Error()) {
		return len(line), nil
	}
	return w.to.Write(line)
}
