package main

import (
	"errors"
	"fmt"
	"strings"
)

// upgradeEvents adds upgradeWithGroups to the upgrades. It restarts nodes up to nine times.
var upgradeEvents bool

// upgradeWithGroups upgrades a release while it has consumers, and rolls back without deleting the groups.
func upgradeWithGroups(release, today *version) error {
	return runRedisUpgrade(release, today, "groups", nil, func(u *redisUpgrade) error {
		upgrade, rollBack := u.upgradeToEvents, u.rollBackFromEvents
		if release.hasEvents {
			upgrade, rollBack = func() error { return u.carryGroups(u.old, u.current) }, func() error { return u.carryGroups(u.current, u.old) }
		}
		if err := upgrade(); err != nil {
			return fmt.Errorf("upgrade: %w", err)
		}
		if err := rollBack(); err != nil {
			return fmt.Errorf("rollback: %w", err)
		}
		return nil
	})
}

// carryGroups replaces all nodes of one version with events by those of another. A consumer of the first version must miss nothing
// meanwhile, and one of the second must get the whole backlog of a group that had no consumer.
func (u *redisUpgrade) carryGroups(from, to *binary) (err error) {
	if err := from.register(u.nodes[0], "second"); err != nil {
		return err
	}
	consumer, err := from.consume(u.nodes[0], "audit")
	if err != nil {
		return err
	}
	defer func() {
		consumer.stop()
		err = consumer.explain(err)
	}()
	if err := awaitOutput(consumer, "listening"); err != nil {
		return err
	}
	first := u.load.rounds
	if err := errors.Join(u.rounds(10), u.replace(to, u.nodes...), u.rounds(10)); err != nil {
		return err
	}
	if err := awaitLogouts(consumer, first, u.load.rounds); err != nil {
		return err
	}
	return to.drainBacklog(u.nodes[0], "second", first, u.load.rounds)
}

// upgradeToEvents upgrades a release without events. It checks that a consumer says why it waits, starts after the last old node, and
// misses nothing from then on.
func (u *redisUpgrade) upgradeToEvents() (err error) {
	consumer, err := u.current.consume(u.nodes[0], "audit")
	if err != nil {
		return err
	}
	defer func() {
		consumer.stop()
		err = consumer.explain(err)
	}()
	if err := awaitOutput(consumer, "waits until all members have session events"); err != nil {
		return err
	}
	if err := u.replace(u.current, u.nodes[:2]...); err != nil {
		return err
	}
	if err := u.current.awaitStatus(u.nodes[0], "a consumer group cannot start until all members have session events: upgrade node-3"); err != nil {
		return err
	}
	if strings.Contains(consumer.output(), "listening") {
		return errors.New("the consumer has started beside an old member")
	}
	if err := u.replace(u.current, u.nodes[2]); err != nil {
		return err
	}
	if err := awaitOutput(consumer, "listening"); err != nil {
		return err
	}
	first := u.load.rounds
	if err := u.rounds(10); err != nil {
		return err
	}
	return awaitLogouts(consumer, first, u.load.rounds)
}

// rollBackFromEvents checks that two groups with a backlog harm neither a release without events nor its export, and that the backlog
// is there after another upgrade.
func (u *redisUpgrade) rollBackFromEvents() error {
	// With two groups, an entry would have the contents once for both, which an old node cannot read.
	if err := u.current.register(u.nodes[0], "second"); err != nil {
		return err
	}
	first := u.load.rounds
	if err := u.rounds(10); err != nil {
		return err
	}
	end := u.load.rounds
	if err := u.replace(u.old, u.nodes[2]); err != nil {
		return err
	}
	if err := u.current.awaitStatus(u.nodes[0], "consumer groups get no new events until all members have session events: upgrade node-3"); err != nil {
		return err
	}
	if err := errors.Join(u.rounds(10), u.replace(u.old, u.nodes[:2]...)); err != nil {
		return err
	}
	connect := []string{"-node", u.nodes[0].addr, "-key-file", "cluster.key"}
	if _, err := u.old.must(append(append([]string{"export"}, connect...), "old.export")...); err != nil {
		return err
	}
	if err := u.replace(u.current, u.nodes...); err != nil {
		return err
	}
	if _, err := u.current.must(append(append([]string{"import"}, connect...), "old.export")...); err != nil {
		return err
	}
	for _, group := range []string{"audit", "second"} {
		if err := u.current.drainBacklog(u.nodes[0], group, first, end); err != nil {
			return err
		}
	}
	return nil
}
