package raft

import (
	"slices"
	"testing"
)

type cluster struct {
	servers  []*server
	inFlight []message
}

func newCluster(size int) *cluster {
	c := &cluster{}
	for id := range size {
		c.servers = append(c.servers, start(id, size, disk{0, nobody, []entry{{}}}, c.post))
	}
	return c
}

func (c *cluster) post(m message) { c.inFlight = append(c.inFlight, m) }

func (c *cluster) restart(id int) {
	c.servers[id] = start(id, len(c.servers), c.servers[id].disk, c.post)
}

// deliver runs until no message is in flight. Those to the unreachable servers are lost.
func (c *cluster) deliver(unreachable ...int) {
	for len(c.inFlight) > 0 {
		m := c.inFlight[0]
		c.inFlight = c.inFlight[1:]
		if !slices.Contains(unreachable, m.to) {
			c.servers[m.to].receive(m)
		}
	}
}

func (c *cluster) campaign(id int, unreachable ...int) {
	c.servers[id].timeout()
	c.deliver(unreachable...)
}

func (c *cluster) mustCommit(t *testing.T, id int, command string, unreachable ...int) {
	t.Helper()
	s := c.servers[id]
	s.propose(command)
	c.deliver(unreachable...)
	if s.log[s.commit].command != command {
		t.Fatalf("%q is not committed", command)
	}
}

// settle lets the followers learn of the last commit, so that the run comes to rest.
func (c *cluster) settle(id int) {
	c.servers[id].heartbeat()
	c.deliver()
}

func TestElection(t *testing.T) {
	c := newCluster(7)
	c.campaign(4)
	if c.servers[4].role != leader {
		t.Fatal("the only candidate does not lead")
	}
}

func TestRestart(t *testing.T) {
	c := newCluster(5)
	c.campaign(0, 3, 4)
	c.restart(2)
	c.campaign(4, 3)
	c.servers[0].propose("x=1")
	c.deliver(2, 3, 4)
	c.mustCommit(t, 0, "x=2")
	c.settle(0)
}

func TestRejoin(t *testing.T) {
	c := newCluster(3)
	c.campaign(0)
	c.mustCommit(t, 0, "x=1", 2)
	c.campaign(2)
	c.campaign(1)
	c.mustCommit(t, 1, "x=2")

	// The leader rejoins with an entry that reached nobody, and replicates it in a later term.
	c.servers[1].propose("x=3")
	c.deliver(0, 2)
	c.restart(1)
	c.campaign(1, 2)
	c.servers[1].heartbeat()
	c.deliver(2)
	c.mustCommit(t, 1, "x=4")
	c.settle(1)
}
