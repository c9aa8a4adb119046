package libraries

var phpLibraries = []Library{{
	Name: "phpredis", Title: "phpredis",
	Prefix: "PHPREDIS_SESSION:", PrefixSetting: "`prefix` in `session.save_path`",
	Sessions: []string{"[^:._]{22+}"},
	Locks:    []string{"[^:._]{22+}_LOCK"},
	IDs:      ReusedPerConnection, Cookie: PlainCookie,
}}
