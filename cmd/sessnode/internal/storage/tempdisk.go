package storage

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/secret"
	"github.com/sessnode/sessnode/store"
)

// TemporaryDisk returns a temporary directory for a node's disk, and deletes nothing. It reuses a directory left by a run with the same
// name and scope, which may hold sessions that the archive lacks. scope distinguishes nodes with the same name, for example by their
// archive.
func TemporaryDisk(name string, scope ...string) (string, error) {
	// The digest prevents accidental matches with other directories.
	digest := sha256.Sum256(fmt.Appendf(nil, "%d %q %q", os.Getuid(), name, scope))
	prefix := fmt.Sprintf("sessnode-%s-%x-", name, digest[:8])
	entries, _ := os.ReadDir(os.TempDir()) // it may be writable but not readable; MkdirTemp reports other problems
	var newest string
	var newestAt time.Time
	for _, e := range entries {
		number, ok := strings.CutPrefix(e.Name(), prefix)
		if !ok || number == "" || strings.Trim(number, "0123456789") != "" || !e.IsDir() {
			continue
		}
		dir := filepath.Join(os.TempDir(), e.Name())
		// Windows tells no owner, but there each user has a temporary directory of their own.
		if info, err := e.Info(); err == nil && secret.IsOwnedByUser(info) && info.ModTime().After(newestAt) && isUnusedDisk(dir) {
			newest, newestAt = dir, info.ModTime()
		}
	}
	if newest != "" {
		return newest, nil
	}
	return os.MkdirTemp("", prefix+"*")
}

// isUnusedDisk reports whether a directory has a store's files and no process has it open. One without files may belong to a node that is
// just starting.
func isUnusedDisk(dir string) bool {
	if entries, err := os.ReadDir(dir); err != nil || len(entries) == 0 {
		return false
	}
	disk, err := store.OpenDir(dir)
	return err == nil && disk.Close() == nil
}
