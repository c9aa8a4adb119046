package libraries

const gobObstacle = "it stores gob, whose entries share numbered types"

var goLibraries = []Library{{
	// With HashTokenInStore, the key has the same form, but ends with a hash of the cookie.
	Name: "scs", Title: "scs",
	Prefix: "scs:session:", PrefixSetting: "`NewWithPrefix` of the store",
	Sessions: []string{"[-A-Za-z0-9_]{43}"},
	IDs:      NeverReused, Cookie: PlainCookie,
	Merging: Merging{Obstacle: gobObstacle},
}, {
	// RediStore.New keeps the cookie's id when the key is missing. Save deletes the key only if MaxAge is not positive.
	Name: "redistore", Title: "redistore, with gin or gorilla",
	Prefix: "session_", PrefixSetting: "`SetKeyPrefix`",
	Sessions: []string{"[A-Z2-7]{52}"},
	IDs:      ReusedOverPool, Cookie: GorillaCookie, DeletingLogout: "sessions.Options{MaxAge: -1}",
	Merging: Merging{Obstacle: gobObstacle},
}}
