//go:build unix

package postgres_test

import (
	"fmt"
	"testing"

	"github.com/sessnode/sessnode/internal/archivemodel"
	"github.com/sessnode/sessnode/store/archive"
	"github.com/sessnode/sessnode/store/archive/postgres"
)

func TestModel(t *testing.T) {
	t.Parallel()
	s := startServer(t)
	for seed := uint64(100); seed < 102; seed++ {
		database := fmt.Sprint("model", seed)
		s.run(t.Context(), "postgres", "CREATE DATABASE "+database)
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			archivemodel.Run(t, seed, 8, func() archive.Place {
				p, err := postgres.Open(s.URL(database))
				if err != nil {
					t.Fatal(err)
				}
				return p
			})
		})
	}
}
