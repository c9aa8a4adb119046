package redis

import (
	"context"

	"github.com/sessnode/sessnode/internal/redis/redisexport"
	"github.com/sessnode/sessnode/redis/internal/exporter"
)

// Export copies the application's live keys to a Redis server. It serves the command `sessnode export -to`; other programs should read that
// command's JSON.
func (s *Server) Export(ctx context.Context, options redisexport.Options) (redisexport.Report, error) {
	from := exporter.Source{App: s.conf.App, Store: s.conf.Store, Keys: s.keys, Rules: &s.conf.Rules.set}
	return exporter.Run(ctx, from, options)
}
