package secret

import "syscall"

// isOnReadOnlyVolume reports whether a file is on a read-only mount of another file system than the root's. The root does not count,
// because systemd's ProtectSystem makes it read-only for a service while other users still see its files.
func isOnReadOnlyVolume(path string) bool {
	const readOnly = 1 // ST_RDONLY
	var mount syscall.Statfs_t
	var file, root syscall.Stat_t
	if syscall.Statfs(path, &mount) != nil || syscall.Stat(path, &file) != nil || syscall.Stat("/", &root) != nil {
		return false
	}
	return mount.Flags&readOnly != 0 && file.Dev != root.Dev
}
