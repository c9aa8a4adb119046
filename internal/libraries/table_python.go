package libraries

var pythonLibraries = []Library{{
	Name: "flask-session", Title: "Flask-Session",
	Prefix: "session:", PrefixSetting: "`SESSION_KEY_PREFIX`",
	Sessions: []string{"[-A-Za-z0-9_]{43}"},
	IDs:      NeverReused, Cookie: PlainCookie, User: "_user_id", DeletingLogout: "session.clear()",
}}
