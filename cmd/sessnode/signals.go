package main

import (
	"context"
	"os"
	"os/signal"
	"slices"
	"syscall"
)

// serverCommands are those that other programs depend on, so that only SIGINT and SIGTERM stop them.
var serverCommands = []string{"sessnode serve", "sessnode proxy", "sessnode shop"}

// cleaningCommands must remove processes, files or groups before they end.
var cleaningCommands = []string{
	"sessnode bench", "sessnode chaos app", "sessnode chaos run", "sessnode chaos lab", "sessnode demo", "sessnode events", "sessnode export",
}

// handleHangup decides what a closed terminal or pipe does to a command, until release is called. A server keeps running. Any other
// command is interrupted by SIGHUP as by Ctrl-C, unless it runs under nohup. A second SIGHUP does not kill it, because both the shell
// and the kernel send one.
func handleHangup(ctx context.Context, command string) (_ context.Context, release func()) {
	// With SIGPIPE caught, a write to a closed standard stream fails and does not end the process. Nobody reads the channel.
	unread := make(chan os.Signal, 1)
	if slices.Contains(serverCommands, command) {
		signal.Notify(unread, syscall.SIGHUP, syscall.SIGPIPE)
		return ctx, func() {} // A server may write its log until the process exits.
	}
	if slices.Contains(cleaningCommands, command) {
		signal.Notify(unread, syscall.SIGPIPE)
	}
	stop := func() {}
	if !signal.Ignored(syscall.SIGHUP) {
		ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP)
	}
	return ctx, func() {
		stop()
		signal.Stop(unread)
	}
}
