package service

import (
	"context"
	"log/slog"
	"os"
	"os/signal"

	"github.com/sessnode/sessnode/internal/background"
)

// LogSignals logs the signals that ask other servers to reload or to reopen their logs, until stop is called. They have no other effect.
func LogSignals(log *slog.Logger) (stop func()) {
	received := make(chan os.Signal, len(reloadSignals))
	signal.Notify(received, reloadSignals...)
	return background.Go(context.Background(), func(ctx context.Context) {
		defer signal.Stop(received)
		for {
			select {
			case s := <-received:
				log.Warn("ignored a signal: the process keeps running", "signal", s.String(),
					"remedy", "restart the process to apply new settings, or send SIGTERM to stop it")
			case <-ctx.Done():
				return
			}
		}
	})
}
