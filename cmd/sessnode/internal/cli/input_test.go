package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
)

func TestSessionIDFromStandardInput(t *testing.T) {
	std := &display.Streams{Err: io.Discard, In: strings.NewReader("\ufeffthe-id\r\n")}
	if id, err := SessionID(t.Context(), std, []string{"-"}); id != "the-id" || err != nil {
		t.Errorf("sessionID = %q, %v", id, err)
	}
	std.In = strings.NewReader("")
	if _, err := SessionID(t.Context(), std, []string{"-"}); exit.Code(err) != exit.Usage {
		t.Errorf("empty input: %v", err)
	}
}
