package serve

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/flagvalue"
)

// noDir is the value of -state-dir for no directory.
const noDir = flagvalue.None

// stateDir returns the directory for the value of -state-dir, which may be empty. It returns "" if there is none: a node
// runs without saving its members.
func stateDir(given string, log *slog.Logger) string {
	switch given {
	case "":
	case noDir:
		return ""
	default:
		return given
	}
	dir, err := stateDirDefault()
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if dir == "" || errors.Is(err, syscall.ENOTDIR) {
		log.Warn("no state directory for the member list: after a restart the node relies on -join to find its cluster", "error", err,
			"remedy", "name a directory with -state-dir, or -state-dir "+noDir)
		return ""
	}
	return dir // if the node cannot write there, it logs a warning and retries
}

// stateDirDefault returns the directory for state that the service manager or the user's environment defines.
func stateDirDefault() (string, error) {
	if dir, _, _ := strings.Cut(os.Getenv("STATE_DIRECTORY"), ":"); dir != "" && runtime.GOOS == "linux" {
		return dir, nil // created by systemd; several are separated by colons
	}
	if dir := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(dir) {
		return filepath.Join(dir, "sessnode"), nil
	}
	if runtime.GOOS == "windows" || runtime.GOOS == "darwin" {
		dir, err := os.UserConfigDir()
		if err != nil {
			return "", err
		}
		return filepath.Join(dir, "sessnode"), nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", err
	}
	return filepath.Join(home, ".local", "state", "sessnode"), nil
}
