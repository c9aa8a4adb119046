package transfer

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/sessnode/sessnode/cmd/sessnode/internal/display"
	"github.com/sessnode/sessnode/internal/redis/redisexport"
)

// redisExportReport is what `sessnode export -to URL -json` prints.
type redisExportReport struct {
	App string `json:"app"`
	redisexport.Report
	Complete bool `json:"complete"` // Complete means that the command exits with 0.
}

// leftOutTexts describes the keys that are left out for each reason.
var leftOutTexts = map[redisexport.Reason]string{
	redisexport.OtherDatabase: "keys in other databases than that of the URL",
	redisexport.NoMatch:       "keys that do not match -match",
	redisexport.OtherPrimary:  "keys for other primaries of the Redis Cluster",
	redisexport.ClientSession: "sessions of the Go and Java clients",
	redisexport.HeldLock:      "held locks",
	redisexport.TooOld:        "sessions that have reached their maximum age",
	redisexport.Expired:       "keys that have expired during the export",
}

// endingProtections does not depend on the nodes' rules, because a proxy or a SESSION command may add any of these.
const endingProtections = `
These protections end on Redis:
  A slow request can undo a logout, and parallel requests overwrite each other's changes.
  Blocks of users and limits of sessions no longer apply.
  A request that renews a TTL can keep a session beyond its maximum age.
  'sessnode logout' misses these sessions. Redis has no SESSION commands and no stream of session events.
`

// snapshotAdvice leaves the snapshot to the operator, who may not want sessions on that server's disk.
const snapshotAdvice = `
If Redis keeps snapshots, as it does by default, send it SAVE before you start the application. Otherwise a crash brings its
previous snapshot back, with the sessions that have ended since.
`

func printRedisExport(w io.Writer, r redisExportReport) error {
	var text strings.Builder
	fmt.Fprintf(&text, "keys exported: %d\n", r.Keys)
	for _, database := range slices.Sorted(maps.Keys(r.Databases)) {
		fmt.Fprintf(&text, "  from application %s, database %d: %d\n", display.Quote(r.App), database, r.Databases[database])
	}
	if r.Deleted > 0 {
		fmt.Fprintf(&text, "earlier keys deleted in Redis: %d\n", r.Deleted)
	}
	if r.Shortened > 0 {
		fmt.Fprintf(&text, "TTLs cut to the session's maximum age: %d\n", r.Shortened)
	}
	if len(r.LeftOut) > 0 {
		text.WriteString("left out:\n")
	}
	for _, reason := range slices.Sorted(maps.Keys(r.LeftOut)) {
		fmt.Fprintf(&text, "  %s: %d\n", leftOutTexts[reason], r.LeftOut[reason])
	}
	if r.Complete {
		text.WriteString(endingProtections + snapshotAdvice)
	}
	_, err := io.WriteString(w, text.String())
	return err
}

// warn says where sessions that were logged out may live on after an export that has succeeded.
func (r redisExportReport) warn(w io.Writer) {
	if r.Untouched > 0 {
		fmt.Fprintf(w, "WARNING: Redis keeps %s outside the selected pattern and database. If any are this application's sessions or tokens from "+
			"before its move, replace those too, because they may have ended on sessnode\n", display.Count(r.Untouched, "key"))
	}
	if r.IsClusterNode {
		fmt.Fprintln(w, "WARNING: this is one primary of a Redis Cluster: export to each of the others before you switch")
	}
}
