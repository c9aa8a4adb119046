package node

import "fmt"

// RedisStatus describes the Redis API in the node's process. It does not include the clients of proxies.
type RedisStatus struct {
	Clients      int `json:"clients"` // open connections
	ClientsLimit int `json:"clients_limit"`
}

// ShowRedis sets the source of Status.Redis. Call it before Run. status must be fast and safe for concurrent use.
func (n *Node) ShowRedis(status func() RedisStatus) { n.redis = status }

func redisWarnings(s *Status) []string {
	r := s.Redis
	if r.ClientsLimit == 0 || 10*r.Clients < 9*r.ClientsLimit {
		return nil
	}
	return []string{fmt.Sprintf("at least 90 %% of the %d connections for Redis clients are in use: at the limit new clients are refused: "+
		"look for leaked connections, shrink the pools, or spread them over more nodes", r.ClientsLimit)}
}
