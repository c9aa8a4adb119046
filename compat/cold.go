package main

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// The ballast is larger than the node's memory, so the node can accept it only by making sessions cold.
const (
	coldMemoryBytes = 16 << 20
	ballastBytes    = 64 << 10 // of one value
	ballastCount    = coldMemoryBytes / ballastBytes * 5 / 4
)

// coldReads matches a scrape of a node that has read a cold session for a request.
var coldReads = regexp.MustCompile(`(?m)^sessnode_disc_read_seconds_count [1-9]`)

// makeCold writes ballast until earlier sessions are cold, and returns it. Sessions become cold in the order of their last use, so
// a cold read of the ballast shows that those before it are cold too, without bringing them back into memory.
func makeCold(n *node) ([]*entry, error) {
	var ballast []*entry
	for i := range ballastCount {
		ballast = append(ballast, &entry{key: fmt.Sprint("ballast:", i), value: strings.Repeat(fmt.Sprintf("%8d", i), ballastBytes/8)})
	}
	err := eachEntry(n.redisAddr, ballast, func(e *entry, c *redisConn) error {
		return n.await(func() error { // a full node refuses writes until it has made room
			r, err := c.do("SET", e.key, e.value)
			switch {
			case err != nil:
				return errors.Join(errFinal, err)
			case r.String() != "+OK":
				return fmt.Errorf("SET %s: %s", e.key, r)
			}
			return nil
		})
	})
	if err != nil {
		return nil, err
	}
	if err := eachEntry(n.redisAddr, ballast[:ballastCount/20], (*entry).verify); err != nil {
		return nil, err
	}
	scrape, err := n.get("/metrics", "")
	if err == nil && !coldReads.MatchString(scrape) {
		err = errors.New("no session was cold: sessnode_disc_read_seconds_count is 0")
	}
	return ballast, err
}
