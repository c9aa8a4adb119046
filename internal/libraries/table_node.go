package libraries

var nodeLibraries = []Library{{
	Name: "express", Title: "connect-redis",
	Prefix: "sess:", PrefixSetting: "`prefix` of `RedisStore`",
	Sessions: []string{"[-A-Za-z0-9_]{32}", uuid},
	IDs:      NeverReused, Cookie: ExpressCookie, User: "passport.user",
}}
