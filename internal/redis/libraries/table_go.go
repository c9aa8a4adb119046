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
}, {
	// Manager.Save takes the ticket of any cookie with a valid signature, also at a login. A request holds the lock while it refreshes
	// the tokens, but for two seconds at most. The value is encrypted with a key that only the cookie has, so no user: rule reads it.
	Name: "oauth2-proxy", Title: "oauth2-proxy",
	Prefix: "_oauth2_proxy-", PrefixSetting: "`--cookie-name`, followed by `-`",
	Sessions: []string{"[0-9a-f]{32}"},
	Locks:    []string{"[0-9a-f]{32}.lock"},
	IDs:      ReusedOverPool, Cookie: TicketCookie,
	Merging: Merging{Obstacle: "it encrypts its sessions"},
}, {
	// A login gets a new id, but RedisProvider.Regenerate first stores an empty session under the cookie's id, and fails unless it can
	// read that back.
	Name: "gitea", Title: "Gitea",
	PrefixSetting: "`prefix` in the URL of `PROVIDER_CONFIG`",
	Sessions:      []string{"[0-9a-f]{16}"},
	IDs:           ReusedOverPool, Cookie: PlainCookie,
	ErrorAsLogout: noRemedy, // RedisProvider.Exist returns false after an error.
	Merging:       Merging{Obstacle: gobObstacle},
}}
