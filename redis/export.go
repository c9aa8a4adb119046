package redis

import (
	"context"

	"github.com/sessnode/sessnode/internal/redis/redisexport"
	"github.com/sessnode/sessnode/redis/internal/exporter"
)

// Export copies the application's live keys to a Redis server. It is only for the command `sessnode export -to`, because its types are
// internal and may change in any release. Other programs should run that command, and read its JSON.
func (s *Server) Export(ctx context.Context, options redisexport.Options) (redisexport.Report, error) {
	from := exporter.Source{App: s.conf.App, Store: s.conf.Store, Keys: s.keys, Rules: &s.conf.Rules.set}
	return exporter.Run(ctx, from, options)
}
