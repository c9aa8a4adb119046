package libraries

// rackID is the private_id of Rack::Session::SessionId, under which all of these libraries store a session.
const rackID = "2::[0-9a-f]{64}"

const marshalObstacle = "it stores Marshal's format, whose entries share numbered symbols"

// Each library's find_session makes a new id if the key is missing. Rails relies on that in reset_session, which reads the key again after
// deleting it. The libraries store Marshal's format, which no user: rule reads.
var rubyLibraries = []Library{{
	// Since the fix for CVE-2026-126076, CacheStore#write_session checks that the key still exists, but not atomically with its write.
	Name: "rails", Title: "Rails with its cache store",
	Prefix: "_session_id:", PrefixSetting: "`namespace` of the cache store, followed by `:_session_id:`",
	Sessions: []string{rackID},
	IDs:      NeverReused, Cookie: RackCookie,
	ErrorAsLogout: "[Override `failsafe`](../start/rails.md#connect-the-application).",
	Merging:       Merging{Obstacle: marshalObstacle},
}, {
	// The library has no namespace unless the URL gives one. This is the one in its README.
	Name: "redis-actionpack", Title: "Rails with redis-actionpack",
	Prefix: "session:", PrefixSetting: "the namespace in `servers`, followed by `:`",
	Sessions: []string{rackID},
	IDs:      NeverReused, Cookie: RackCookie,
	Merging: Merging{Obstacle: marshalObstacle},
}, {
	// After session.clear, commit_session writes the empty session under the same id.
	Name: "redis-rack", Title: "redis-rack",
	Prefix: "rack:session:", PrefixSetting: "the namespace in `redis_server`, followed by `:`",
	Sessions: []string{rackID},
	IDs:      NeverReused, Cookie: RackCookie, DeletingLogout: "session.destroy",
	Merging: Merging{Obstacle: marshalObstacle},
}}
