package keyspace

import "context"

// finalPolicy drops every write to a key that was logged out. No read lets a client use the key again.
type finalPolicy struct{}

func (finalPolicy) noteRead(context.Context, keyUse) error { return nil }

func (finalPolicy) noteWrite(keyUse) {}

// isStale relies on the fact that only a logout ends a generation. A read under an earlier rule may have begun the next, which does not
// count.
func (finalPolicy) isStale(k keyUse) bool {
	return k.Session == nil && k.Generation > 0
}

// sameIDPolicy drops a write if its connection has read the session that was logged out, and has not read the key since. A revoked key
// accepts a write only from a connection that has found it missing.
type sameIDPolicy struct{}

func (sameIDPolicy) noteRead(_ context.Context, k keyUse) error {
	if !k.sawOnlyExistence() {
		read := lastRead{generation: k.Generation, current: k.value.Existed || k.isRevoked()}
		k.reads.update(k.Name, func(r *lastRead) { *r = read })
	}
	return nil
}

// noteWrite lets the request that has logged out write the key again.
func (sameIDPolicy) noteWrite(k keyUse) {
	if k.value.Removed {
		k.reads.update(k.Name, func(r *lastRead) { r.current = false })
	}
}

func (sameIDPolicy) isStale(k keyUse) bool {
	switch {
	case k.isRevoked():
		return k.reads.last(k.Name).generation != k.Generation
	case !k.value.Written, k.value.Removed:
		return false
	}
	return k.reads.last(k.Name).precedes(k.Generation)
}

// pooledPolicy drops the writes to a key that was logged out until any read has reported it missing. A read does not count while the user
// of a revoked key is blocked.
type pooledPolicy struct{}

func (pooledPolicy) noteRead(ctx context.Context, k keyUse) error {
	if !k.isLoggedOut() {
		return nil
	}
	if k.isRevoked() {
		if blocked, err := k.isBlocked(ctx); blocked || err != nil {
			return err
		}
	}
	return k.allowReuse(ctx)
}

func (pooledPolicy) noteWrite(keyUse) {}

func (pooledPolicy) isStale(k keyUse) bool { return k.isLoggedOut() }

// plainPolicy is for keys without a session rule. They behave as in Redis, except that a revoked key gets no user until a read has reported
// it missing. Only keys with a user rule are known to be revoked.
type plainPolicy struct{}

func (plainPolicy) noteRead(ctx context.Context, k keyUse) error {
	if !k.isRevoked() {
		return nil
	}
	return k.allowReuse(ctx)
}

func (plainPolicy) noteWrite(keyUse) {}

func (plainPolicy) isStale(k keyUse) bool {
	if !k.isRevoked() {
		return false
	}
	owner, _ := k.space.rules.OwnerAfter(k.Name.Key, k.value)
	return owner.User != ""
}
