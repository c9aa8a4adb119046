package userscan

// Options says what a scan does besides counting.
type Options struct {
	App     string
	User    string // User is the user whose sessions the result lists, or "".
	Reindex bool   // Reindex corrects the index. Otherwise the scan changes no session.
}

// Result is what a scan has found. It is valid beside an error.
type Result struct {
	Read      int      // Read counts the live keys that have a user rule.
	WithUser  int      // WithUser counts those of them that have a user.
	Unindexed int      // Unindexed counts those that the index did not have under that user, apart from those in IDs.
	IDs       []string // IDs has the sessions of Options.User.
	Partial   bool     // Partial means that a member is unreachable, and may hold other sessions.
	// Userless names the libraries that have sessions, but none with a user. It is empty unless the rules name several libraries.
	Userless []string
}
