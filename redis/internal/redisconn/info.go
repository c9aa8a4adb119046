package redisconn

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Info has the fields of a server's INFO, by name.
type Info map[string]string

// Info runs INFO. Many users are denied it, because it is in the ACL category @dangerous; for a primary, HELLO then reports enough.
func (c *Conn) Info(ctx context.Context) (Info, error) {
	info := Info{}
	replies, err := c.RoundTrip(ctx, []string{"INFO"})
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(replies[0].Text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		info[name] = value
	}
	refusal := replies[0].Err
	if refusal == nil {
		return info, nil
	}
	if replies, err = c.RoundTrip(ctx, []string{"HELLO", "2"}); err != nil {
		return nil, err
	}
	for pair := range slices.Chunk(replies[0].List, 2) {
		info[string(pair[0].Text)] = string(pair[len(pair)-1].Text)
	}
	if info["role"] != "master" {
		return nil, fmt.Errorf("INFO: %w; allow it, because it tells whether the server has all keys", refusal)
	}
	return Info{"redis_mode": info["mode"]}, nil
}

// IsCluster reports whether the server is a node of a Redis Cluster.
func (i Info) IsCluster() bool {
	return i["redis_mode"] == "cluster" || i["cluster_enabled"] == "1"
}

// ReplicationIDs returns the id that a primary shares with its replicas and, after a failover, that of the former primary.
func (i Info) ReplicationIDs() []string {
	if i["master_replid"] == "" {
		return nil
	}
	return slices.DeleteFunc([]string{i["master_replid"], i["master_replid2"]}, func(id string) bool { return strings.Trim(id, "0") == "" })
}

// IsLoading reports whether the server has yet to read some of its keys.
func (i Info) IsLoading() bool { return i["loading"] == "1" || i["async_loading"] == "1" }
