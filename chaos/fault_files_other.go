//go:build !linux

package chaos

import (
	"errors"

	"github.com/sessnode/sessnode/child"
)

func limitFiles(*child.Process) (activeFault, error) {
	return activeFault{}, errors.New("it needs Linux")
}
