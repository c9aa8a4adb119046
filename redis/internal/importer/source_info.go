package importer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// sourceInfo has the fields of a server's INFO, by name.
type sourceInfo map[string]string

// inspect reads the server's INFO, and fails if the server may lack keys.
func (s *Source) inspect(ctx context.Context) (sourceInfo, error) {
	info, err := s.info(ctx)
	switch {
	case err != nil:
		return nil, err
	case info["loading"] == "1" || info["async_loading"] == "1":
		return nil, errors.New("it is loading its data: import again when it has finished")
	case info["role"] == "slave" && info["master_link_status"] != "up":
		return nil, errors.New("it is a replica that is not in sync with its primary, and may lack keys: import from the primary")
	case info.isCluster() && !s.clusterNode:
		return nil, errors.New("it is a Redis Cluster node, and has only some of the keys: run the command for each primary, with ?cluster=node in the URL")
	}
	return info, nil
}

// info runs INFO. Many users are denied it, because it is in the ACL category @dangerous; for a primary, HELLO then reports enough.
func (s *Source) info(ctx context.Context) (sourceInfo, error) {
	info := sourceInfo{}
	replies, err := s.roundTrip(ctx, []string{"INFO"})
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
	if replies, err = s.roundTrip(ctx, []string{"HELLO", "2"}); err != nil {
		return nil, err
	}
	for pair := range slices.Chunk(replies[0].List, 2) {
		info[string(pair[0].Text)] = string(pair[len(pair)-1].Text)
	}
	if info["role"] != "master" {
		return nil, fmt.Errorf("INFO: %w; allow it, because it tells whether the server has all keys", refusal)
	}
	return sourceInfo{"redis_mode": info["mode"]}, nil
}

func (i sourceInfo) isCluster() bool {
	return i["redis_mode"] == "cluster" || i["cluster_enabled"] == "1"
}

// replicationIDs returns the id that a primary shares with its replicas and, after a failover, that of the former primary.
func (i sourceInfo) replicationIDs() []string {
	if i["master_replid"] == "" {
		return nil
	}
	return slices.DeleteFunc([]string{i["master_replid"], i["master_replid2"]}, func(id string) bool { return strings.Trim(id, "0") == "" })
}
