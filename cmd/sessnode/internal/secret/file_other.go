//go:build !unix

package secret

import "io/fs"

func ownerOf(fs.FileInfo) int { return -1 }

func isReadable(string) bool { return true }
