package keyspace

import (
	"iter"

	"github.com/sessnode/sessnode/redis/internal/datatype"
)

// A script may list keys. The store knows nothing of the script's writes yet, so the workspace corrects the store's listing.

// Correction describes a key that the commands of a workspace have created, deleted, or given another kind.
type Correction struct {
	Key              string
	StoredKind, Kind string // StoredKind and Kind are datatype.None if the key was missing, or is.
}

// Corrects reports whether the store's listing is wrong about a key.
func (w *Workspace) Corrects(n Name) bool {
	k := w.byName[n]
	return k != nil && k.needsCorrection()
}

// Corrections yields the keys of one database for which Corrects is true.
func (w *Workspace) Corrections(app string, database int) iter.Seq[Correction] {
	return func(yield func(Correction) bool) {
		for _, k := range w.keys {
			isWanted := k.Name.App == app && k.Name.Database == database && k.needsCorrection()
			if isWanted && !yield(Correction{k.Name.Key, k.storedKind, k.value.Kind}) {
				return
			}
		}
	}
}

func (k *workingKey) needsCorrection() bool {
	isDeleted := k.value.Removed && k.value.Kind == datatype.None // A dry run takes a key for missing that the store may list.
	return isDeleted || k.value.Kind != k.storedKind
}
