package redis_test

import (
	"testing"

	"github.com/sessnode/sessnode/internal/harness/testenv"
)

func TestMain(m *testing.M) {
	testenv.CollectSeldom()
	m.Run()
}
