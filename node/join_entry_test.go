package node_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sessnode/sessnode/internal/harness/testcluster"
	"github.com/sessnode/sessnode/internal/harness/testenv"
	"github.com/sessnode/sessnode/node"
	"github.com/sessnode/sessnode/replica"
)

// namespace is a cluster of three as Kubernetes runs it. All namespaces have the same key, node names and join list, but each has its own DNS.
type namespace struct {
	*cluster
	dns       *fakeDNS
	split     string
	stateDirs [3]string
	boots     map[string]bool // boots has every incarnation that has run here.
	id        uint64
	sessions  []string
}

func startNamespace(t *testing.T, network *testcluster.Network, split string, hosts ...int) *namespace {
	s := &namespace{cluster: &cluster{t: t, net: network}, dns: &fakeDNS{hosts: map[string]string{}}, split: split, boots: map[string]bool{}}
	for i, h := range hosts {
		s.nodes = append(s.nodes, &member{addr: host(h) + ":7946"})
		s.stateDirs[i] = t.TempDir()
	}
	for i := range hosts {
		s.up(i)
	}
	s.publish()
	s.wait(20 * time.Second)
	s.id = s.nodes[0].node.Cluster()
	s.sessions = write(t, s.nodes[0].node, 10)
	return s
}

func (s *namespace) up(i int) {
	s.start(i, func(cfg *node.Config) {
		cfg.Join, cfg.Names, cfg.StateDir = []string{"sessnode:7946"}, s.dns, s.stateDirs[i]
		cfg.Split, cfg.Slots = s.split, 8
	})
	s.boots[s.nodes[i].node.Status().Boot] = true
}

// publish makes the name resolve to the nodes that run.
func (s *namespace) publish() {
	var hosts []string
	for _, m := range s.nodes {
		if m.node != nil {
			hosts = append(hosts, strings.TrimSuffix(m.addr, ":7946"))
		}
	}
	s.dns.set("sessnode", strings.Join(hosts, " "))
}

// checkApart fails if a node has another cluster's id, or lists one of its nodes.
func (s *namespace) checkApart() {
	s.t.Helper()
	for _, m := range s.nodes {
		if m.node == nil {
			continue
		}
		if got := m.node.Cluster(); got != 0 && got != s.id {
			s.t.Fatalf("%s is in cluster %x, want %x", m.addr, got, s.id)
		}
		for _, other := range m.node.Status().Members {
			if !s.boots[other.Boot] {
				s.t.Fatalf("%s has a member of the other cluster at %s", m.addr, other.Address)
			}
		}
	}
}

// In each round, a node of each of two clusters dies and restarts at the other's address, with or without its state file. For a while, the
// name in its join list may not resolve.
func TestReusedAddressesKeepClustersApart(t *testing.T) {
	testenv.EachSeed(t, 8, func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			network := testcluster.NewNetwork(t)
			split := []string{node.SplitAvailable, node.SplitGuard}[seed%2]
			both := []*namespace{startNamespace(t, network, split, 1, 2, 3), startNamespace(t, network, split, 4, 5, 6)}
			pause := func() { // It may end before or after gossip has noticed a death.
				for range []int{0, 1, 5, 25}[random.IntN(4)] {
					time.Sleep(200 * time.Millisecond)
					both[0].checkApart()
					both[1].checkApart()
				}
			}
			for range 3 {
				places := []int{random.IntN(3), random.IntN(3)}
				for i, s := range both {
					s.kill(places[i])
					s.publish()
				}
				first, second := both[0].nodes[places[0]], both[1].nodes[places[1]]
				first.addr, second.addr = second.addr, first.addr
				for i, s := range both {
					pause()
					if random.IntN(2) == 0 {
						s.stateDirs[places[i]] = t.TempDir()
					}
					if random.IntN(3) > 0 {
						s.dns.set("sessnode", "")
					}
					s.up(places[i])
					pause()
					s.publish()
				}
				for _, s := range both {
					s.wait(time.Minute)
					s.checkApart()
				}
			}
			for i, s := range both {
				verifyWithin(t, s.nodes[0].node, s.sessions, 5*time.Second)
				for _, id := range both[1-i].sessions {
					if _, err := s.nodes[0].node.Load(t.Context(), &replica.Load{Key: keyOf(id)}); err == nil {
						t.Fatal("a cluster serves a session of the other")
					}
				}
			}
		})
	})
}

// A cluster keeps calling at the address of its dead member n3, where a node of another cluster waits for its own members.
func TestCallersDoNotTakeInAStranger(t *testing.T) {
	elsewhere := []string{"10.0.0.8:7946", "10.0.0.9:7946"}
	for name, test := range map[string]struct {
		isListed bool     // isListed means that the cluster's join list names the address.
		join     []string // join is the stranger's list.
		hasState bool
	}{
		"a new node at a listed address":                     {isListed: true, join: elsewhere},
		"a node with the same names in its state file":       {isListed: true, join: elsewhere, hasState: true},
		"a first node at an address that is only remembered": {join: []string{"10.0.0.3:7946"}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			stranger := func(cfg *node.Config) { cfg.Name, cfg.Join, cfg.Expect, cfg.StateDir = "n3", test.join, 3, dir }
			if test.hasState {
				inDir := func(cfg *node.Config) { cfg.StateDir = dir }
				runCluster(t, 3, inDir, func(c *cluster) { c.wait(20 * time.Second); time.Sleep(2 * time.Second) })
			}
			listing := func(cfg *node.Config) {
				if !test.isListed {
					cfg.Join = cfg.Join[:2]
				}
			}
			runCluster(t, 3, listing, func(c *cluster) {
				c.wait(20 * time.Second)
				c.kill(2)
				time.Sleep(5 * time.Second)
				c.start(2, stranger)
				time.Sleep(10 * time.Second)
				if id := c.nodes[2].node.Cluster(); id != 0 {
					c.t.Errorf("the stranger is in cluster %x", id)
				}
				for i, want := range []int{2, 2, 1} {
					if got := c.nodes[i].node.Status().Members; len(got) != want {
						c.t.Errorf("n%d has %d members, want %d", i+1, len(got), want)
					}
				}
			})
		})
	}
}

// Gossip about a new node of another cluster can reach a reused address. Nothing in it says which cluster it is meant for.
func TestGossipAloneAdmitsNoNewNode(t *testing.T) {
	apart := func(cfg *node.Config) {
		cfg.Join, cfg.Expect, cfg.Slots = []string{"10.0.0.9:7946"}, 2, 8
		if cfg.Name == "n1" {
			cfg.Join, cfg.Expect = nil, 0
		}
	}
	runCluster(t, 3, apart, func(c *cluster) {
		time.Sleep(2 * time.Second)
		for _, m := range c.nodes[:2] {
			if err := m.node.HearOf(c.nodes[2].node); err == nil {
				c.t.Errorf("%s admits the new node", m.addr)
			}
		}
	})
}

// Nodes whose lists differ bootstrap one cluster, and each returns to it after a restart without a state file.
func TestDifferentJoinListsLeadToOneCluster(t *testing.T) {
	for name, lists := range map[string][][]int{
		"the first has no list":     {{}, {1}, {1}},
		"all name the first":        {{1}, {1}, {1}},
		"a chain":                   {{}, {1}, {2}},
		"a circle":                  {{2}, {3}, {1}},
		"nobody names the last one": {{2}, {1}, {1}},
	} {
		t.Run(name, func(t *testing.T) {
			listing := func(cfg *node.Config) {
				all := cfg.Join
				cfg.Join = nil
				for _, i := range lists[slices.Index([]string{"n1", "n2", "n3"}, cfg.Name)] {
					cfg.Join = append(cfg.Join, all[i-1])
				}
				cfg.Slots = 8
				if len(lists[0]) == 0 {
					cfg.Expect = 0
				}
			}
			runCluster(t, 3, listing, func(c *cluster) {
				c.wait(10 * time.Second)
				sessions := write(c.t, c.nodes[0].node, 10)
				for i := range c.nodes {
					if len(lists[i]) == 0 {
						continue // It would bootstrap another cluster.
					}
					c.kill(i)
					time.Sleep(3 * time.Second)
					c.start(i, listing)
					c.wait(20 * time.Second)
					verify(c.t, c.nodes[i].node, sessions)
				}
			})
		})
	}
}

// The sides of a long partition find each other at addresses that no join list names any more.
func TestSidesMeetAtRememberedAddresses(t *testing.T) {
	dns := &fakeDNS{hosts: map[string]string{"all.test": "10.0.0.1 10.0.0.2 10.0.0.3"}}
	runCluster(t, 3, func(cfg *node.Config) { cfg.Join, cfg.Names, cfg.Slots = []string{"all.test"}, dns, 8 }, func(c *cluster) {
		c.wait(10 * time.Second)
		dns.set("all.test", "10.0.0.9")
		c.net.Isolate(host(1))
		time.Sleep(90 * time.Second) // Gossip has dropped the dead by then.
		c.net.Heal()
		c.wait(20 * time.Second)
	})
}
