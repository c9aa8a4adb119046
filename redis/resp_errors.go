package redis

import (
	"context"
	"errors"
	"fmt"

	"github.com/sessnode/sessnode/internal/cluster/guard"
	"github.com/sessnode/sessnode/replica"
)

// replyError is an error whose text is sent to the client as it is.
type replyError string

func (e replyError) Error() string { return string(e) }

// Errors in Redis's wording.
const (
	errWrongType replyError = "WRONGTYPE Operation against a key holding the wrong kind of value"
	errNotInt    replyError = "ERR value is not an integer or out of range"
	errSyntax    replyError = "ERR syntax error"
	errNoKey     replyError = "ERR no such key"
)

func wrongArity(command string) replyError {
	return replyError(fmt.Sprintf("ERR wrong number of arguments for '%s' command", command))
}

func (r *request) replyTooLarge() replyError { return replyExceeds(r.conn.server.conf.CommandBytesMax) }

func replyExceeds(limitBytes int) replyError {
	return replyError(fmt.Sprintf("ERR the reply is too large: the limit is %d bytes; ask for less at a time", limitBytes))
}

// unknownOutcome is the error of a command that may have taken effect, wholly or partly. Every other error means that nothing changed.
type unknownOutcome struct{ cause error }

func (e unknownOutcome) Error() string { return e.cause.Error() }

func (e unknownOutcome) Unwrap() error { return e.cause }

// partly returns the error of a multi-key command that may have changed some keys before it failed.
func partly(err error, changed, keys int) error {
	if changed == 0 {
		return err
	}
	return unknownOutcome{fmt.Errorf("%d of its %d keys were changed before: %w", changed, keys, err)}
}

// errorText returns the reply for an error. Clients act on its first word, and some retry after LOADING, CLUSTERDOWN and TRYAGAIN.
func errorText(err error) string {
	if _, unknown := errors.AsType[unknownOutcome](err); unknown {
		return "ERR outcome unknown, the command may have taken effect: " + err.Error()
	}
	if known, ok := errors.AsType[replyError](err); ok {
		return string(known)
	}
	switch cause := guard.Cause(err); {
	case cause != "": // Redis Cluster uses this prefix on the minority side, and for a slot that no node serves
		return "CLUSTERDOWN " + cause
	case errors.Is(err, replica.ErrOverCapacity):
		return "OOM command not allowed when used memory > 'maxmemory'. " + err.Error()
	case errors.Is(err, replica.ErrTooLarge), errors.Is(err, replica.ErrBadRequest):
		return "ERR " + err.Error()
	case errors.Is(err, replica.ErrForbidden):
		return "NOPERM " + err.Error()
	}
	return "LOADING the session cannot be reached at the moment, try again: " + err.Error()
}

// isClosed reports whether an error means that the store was closed. Disconnecting is then better than an error reply, because the client
// tries another node.
func isClosed(err error) bool {
	_, refused := errors.AsType[replica.Status](err)
	_, known := errors.AsType[replyError](err)
	return !refused && !known && !errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, replica.ErrOutcomeUnknown) &&
		!errors.Is(err, errHoldLapsed)
}
