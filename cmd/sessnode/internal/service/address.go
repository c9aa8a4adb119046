package service

import (
	"net"
	"strings"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/exit"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/hostport"
	"github.com/sessnode/sessnode/internal/host/unixsock"
)

// parseListenAddress returns the address of a flag in full, with port if it has none, and whether only this machine can reach it.
func parseListenAddress(flag, given, port string) (full string, local bool, err error) {
	if path, ok := strings.CutPrefix(given, unixsock.Prefix); ok {
		if err := unixsock.Check(path); err != nil {
			return given, true, exit.Configf("%s: %w", flag, err)
		}
		return given, true, nil
	}
	full = hostport.WithPort(given, port)
	if _, _, err := net.SplitHostPort(full); err != nil || strings.Contains(full, "/") {
		return full, false, exit.Configf("%s %s: write host:port, such as 127.0.0.1:%s, or unix:/path", flag, given, port)
	}
	return full, hostport.IsLoopback(full), hostport.CheckPort(flag, full)
}
