package node

import (
	"errors"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/wire"
)

// isNameTaken finds ErrNameTaken by its text: memberlist does not keep wrapped errors.
func isNameTaken(err error) bool {
	return err != nil && strings.Contains(err.Error(), ErrNameTaken.Error())
}

// permanentError returns the error that retrying cannot fix, if err contains one.
func permanentError(err error) error {
	if err == nil {
		return nil
	}
	for _, e := range []error{ErrConfig, ErrOtherCluster, wire.ErrKeyMismatch, wire.ErrKeyRefused, errMeta} {
		if errors.Is(err, e) || strings.Contains(err.Error(), e.Error()) {
			return &joinError{e, errorLine(err, e)}
		}
	}
	return nil
}

// joinError restores an error of which memberlist kept only the text.
type joinError struct {
	cause error
	text  string // text includes the cause's text.
}

// Error returns the text.
func (r *joinError) Error() string { return r.text }

// Unwrap returns the sentinel that callers test for.
func (r *joinError) Unwrap() error { return r.cause }

// errorLine is the last line of a joined error that contains the cause's text; with a nil cause, the last line.
func errorLine(err, what error) string {
	if err == nil {
		return "no answer"
	}
	lines := strings.FieldsFunc(err.Error(), func(r rune) bool { return r == '\n' })
	for _, l := range slices.Backward(lines) {
		l = strings.TrimSpace(strings.TrimLeft(l, "\t *"))
		if l != "" && (what == nil || strings.Contains(l, what.Error())) {
			return l
		}
	}
	return "no answer"
}
