package transfer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/remote"
	"github.com/sessnode/sessnode/cmd/sessnode/internal/secret"
	"github.com/sessnode/sessnode/store"
	"github.com/sessnode/sessnode/wire"
)

// decryptionKeys reads the source cluster's key from the file from. Without one, it returns the target cluster's key and those that the
// target accepts, because an export may be older than a key rotation.
func decryptionKeys(ctx context.Context, std *display.Streams, conn remote.Flags, from string) ([]wire.Key, error) {
	if from != "" {
		key, err := secret.ReadKeyFile(from)
		return []wire.Key{key}, err
	}
	key, err := remote.Key(ctx, std, conn)
	if err != nil {
		return nil, err
	}
	accepted, err := conn.AcceptedKeys()
	return append([]wire.Key{cmp.Or(key, wire.DevelopmentKey())}, accepted...), err
}

// openWithAnyKey opens an export with the key that fits. If none does, it returns the error for the first key.
func openWithAnyKey(from io.Reader, keys []wire.Key) (*store.ExportReader, error) {
	var start bytes.Buffer // Standard input cannot be read twice, so this keeps the header.
	_, firstErr := store.NewExportReader(io.TeeReader(from, &start), keys[0])
	if firstErr != nil && !errors.Is(firstErr, store.ErrExportKey) {
		return nil, firstErr
	}
	for _, key := range keys {
		if _, err := store.NewExportReader(bytes.NewReader(start.Bytes()), key); err == nil {
			return store.NewExportReader(io.MultiReader(&start, from), key)
		}
	}
	return nil, firstErr
}
