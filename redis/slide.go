package redis

// Session libraries restart a key's TTL in every request, with EXPIRE or GETEX. Under a session rule, the commit that sets a TTL leaves
// the backups some slack, and within that slack the primary restarts the same TTL as part of a load; see [replica.Slide]. Such a restart
// changes the key's deadline but not its timestamp, so whatever depends on a version of the key compares both.

// slidingDeadline returns the key's deadline if that can change without a commit, and otherwise 0.
func (f *found) slidingDeadline() int64 {
	if f.Session == nil || f.Session.Settings.Slide.TTLMillis == 0 {
		return 0
	}
	return f.Session.Settings.Deadline
}
