package redisexport

import "errors"

// Options says where an export goes, and which keys it selects.
type Options struct {
	// URL and Password are as for redis.DialSource. A URL without a database selects all of them.
	URL, Password string
	// Match is a pattern as for KEYS. An empty one selects all keys.
	Match string
	// Replace allows the export to delete the selected keys in Redis. It needs Match, and a database in the URL.
	Replace bool
	// Progress is told what the export is doing, and with how many keys it has done that. It is required.
	Progress func(step string, keys int)
}

// Report says what an export has done, also if it has failed.
type Report struct {
	Keys      int            `json:"keys"`          // Keys counts the keys that were written.
	Databases map[int]int    `json:"databases"`     // Databases counts them by database.
	LeftOut   map[Reason]int `json:"not_exported"`  // LeftOut counts the application's other keys.
	Shortened int            `json:"ttl_shortened"` // Shortened counts the keys whose TTL was cut to their maximum age.

	Found     int `json:"found_in_redis"`     // Found counts the selected keys that Redis had before.
	Deleted   int `json:"deleted_in_redis"`   // Deleted counts those of them that the export has deleted.
	Untouched int `json:"untouched_in_redis"` // Untouched counts the keys in Redis that are not selected.

	IsClusterNode bool `json:"-"` // IsClusterNode means that other primaries need an export too.
	HasBegun      bool `json:"-"` // HasBegun means that Redis may have been changed.
}

// Reason says why a key was left out.
type Reason string

// These are all reasons.
const (
	OtherDatabase Reason = "other_databases"
	NoMatch       Reason = "not_matching"
	OtherPrimary  Reason = "other_primaries"
	ClientSession Reason = "client_sessions"
	HeldLock      Reason = "locks"
	TooOld        Reason = "over_maximum_age"
	Expired       Reason = "expired"
)

// An export returns these errors before it changes anything.
var (
	ErrUnnamed  = errors.New("the keys to replace are not named")
	ErrTarget   = errors.New("cannot export to this server")
	ErrNoKeys   = errors.New("the application has no keys to export")
	ErrOccupied = errors.New("the server already has some of the selected keys")
)

// An export can return these errors at any time.
var (
	ErrPartial = errors.New("a member is unreachable, and may hold keys or logouts that the others lack")
	ErrInUse   = errors.New("the application is still running")
)
