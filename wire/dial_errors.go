package wire

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
)

// refusals are the answers of a node that are the same on both transports.
var refusals = []error{ErrKeyMismatch, ErrKeyRefused, ErrClock, ErrRole, ErrFull}

func isRefusal(err error) bool {
	return slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) })
}

// bothFailed returns the error of a dial that has tried both transports. overQUIC is nil if the dial ended before that attempt.
func bothFailed(overTCP, overQUIC error) error {
	switch {
	case overQUIC == nil || isRefusal(overTCP):
		return overTCP
	case isRefusal(overQUIC) || errors.Is(overQUIC, ErrBusy) || errors.Is(overQUIC, ErrVersion):
		return overQUIC
	case errors.Is(overTCP, ErrBusy):
		return overTCP
	}
	return &unreachableError{overTCP, overQUIC}
}

// unreachableError reports that both TCP and QUIC failed to reach an address.
type unreachableError struct{ tcp, udp error }

// Error names both outcomes.
func (e *unreachableError) Error() string {
	return fmt.Sprintf("TCP: %s, UDP: %s", outcome(e.tcp), outcome(e.udp))
}

// Unwrap returns the UDP error, because every node has a UDP port. The exception is a closed UDP port beside an open TCP port, which may
// be a proxy.
func (e *unreachableError) Unwrap() error {
	if errors.Is(e.udp, ErrPortClosed) && errors.Is(e.tcp, errNotNode) {
		return e.tcp
	}
	return e.udp
}

func outcome(err error) string {
	if notNode, ok := errors.AsType[*notNodeError](err); ok {
		return notNode.explanation()
	}
	switch errno, local := errors.AsType[syscall.Errno](err); {
	case local:
		return errno.Error()
	case errors.Is(err, ErrPortClosed):
		return "port closed"
	case errors.Is(err, ErrPeerSilent):
		return "no answer"
	}
	return err.Error()
}

func isRefused(err error) bool {
	const windowsRefused = syscall.Errno(10061)
	errno, ok := errors.AsType[syscall.Errno](err)
	return ok && (errno == syscall.ECONNREFUSED || errno == windowsRefused)
}
