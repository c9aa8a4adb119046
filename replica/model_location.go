package replica

// Location says where a session is, as the node or client asked knows it.
type Location struct {
	Slot    uint32
	Epoch   uint64
	Primary Member   // zero while the slot has none
	Backups []Member // in the order in which they take over

	// EmptyAt is when the slot last started without sessions, in milliseconds since 1970; zero: not known. Lost means that it had
	// existed before, and none of its copies could be reached.
	EmptyAt int64
	Lost    bool
}
