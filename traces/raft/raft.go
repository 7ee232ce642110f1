// Package raft has Raft's elections and log replication, on a network in memory.
// D. Ongaro, J. Ousterhout: In search of an understandable consensus algorithm. USENIX ATC 2014, figure 2.
package raft

import (
	"flag"
	"fmt"
	"log"
	"slices"
)

var (
	doubleVote  = flag.Bool("double-vote", false, "bug: a restart loses the vote")
	staleVote   = flag.Bool("stale-vote", false, "bug: voters do not compare logs")
	earlyCommit = flag.Bool("early-commit", false, "bug: the leader commits without a majority")
	oldCommit   = flag.Bool("old-commit", false, "bug: the leader commits an entry of an earlier term by counting copies")
)

const nobody = -1

type role int

const (
	follower role = iota
	candidate
	leader
)

type entry struct {
	term    int
	command string
}

// disk is the state that survives a restart. The log begins with a placeholder at index 0.
type disk struct {
	term     int
	votedFor int
	log      []entry
}

type message struct {
	from, to, term int
	body           any
}

type requestVote struct{ lastIndex, lastTerm int }

type vote struct{}

type appendEntries struct {
	prevIndex, prevTerm, commit int
	entries                     []entry
}

// appended has the last index that matches the leader's log or, after a refusal, one that does not.
type appended struct {
	ok    bool
	index int
}

type server struct {
	disk
	id, size int
	role     role
	commit   int
	votes    map[int]bool
	match    []int
	post     func(message)
}

func start(id, size int, saved disk, post func(message)) *server {
	s := &server{disk: saved, id: id, size: size, post: post}
	if *doubleVote {
		s.votedFor = nobody
	}
	s.print("starts")
	return s
}

func (s *server) print(format string, values ...any) {
	log.Printf("server %d %s", s.id, fmt.Sprintf(format, values...))
}

func (s *server) send(to int, body any) {
	if to != s.id {
		s.post(message{s.id, to, s.term, body})
	}
}

func (s *server) lastIndex() int { return len(s.log) - 1 }

func (s *server) lastTerm() int { return s.log[s.lastIndex()].term }

// timeout starts an election.
func (s *server) timeout() {
	s.term++
	s.role = candidate
	s.votedFor = s.id
	s.votes = map[int]bool{s.id: true}
	s.print("stands in term %d", s.term)
	for peer := range s.size {
		s.send(peer, requestVote{s.lastIndex(), s.lastTerm()})
	}
}

// propose appends a command, if this server leads.
func (s *server) propose(command string) {
	if s.role != leader {
		return
	}
	s.log = append(s.log, entry{s.term, command})
	s.heartbeat()
}

// heartbeat sends the leader's last entry and its commit index.
func (s *server) heartbeat() {
	s.match[s.id] = s.lastIndex()
	for peer := range s.size {
		s.replicate(peer, s.lastIndex()-1)
	}
}

func (s *server) replicate(peer, prevIndex int) {
	s.send(peer, appendEntries{prevIndex, s.log[prevIndex].term, s.commit, slices.Clone(s.log[prevIndex+1:])})
}

func (s *server) receive(m message) {
	if m.term < s.term {
		return
	}
	if m.term > s.term {
		s.term = m.term
		s.role = follower
		s.votedFor = nobody
	}
	switch body := m.body.(type) {
	case requestVote:
		s.onRequestVote(m.from, body)
	case vote:
		s.onVote(m.from)
	case appendEntries:
		s.onAppendEntries(m.from, body)
	case appended:
		s.onAppended(m.from, body)
	}
}

func (s *server) onRequestVote(from int, r requestVote) {
	free := s.votedFor == nobody || s.votedFor == from
	upToDate := r.lastTerm > s.lastTerm() || r.lastTerm == s.lastTerm() && r.lastIndex >= s.lastIndex()
	if free && (upToDate || *staleVote) {
		s.votedFor = from
		s.print("votes for %d in term %d, last entry %d of term %d", from, s.term, r.lastIndex, r.lastTerm)
		s.send(from, vote{})
	}
}

func (s *server) onVote(from int) {
	if s.role != candidate {
		return
	}
	s.votes[from] = true
	s.print("counts the vote of %d in term %d", from, s.term)
	if 2*len(s.votes) > s.size {
		s.role = leader
		s.match = make([]int, s.size)
		s.print("wins term %d", s.term)
	}
}

func (s *server) onAppendEntries(from int, a appendEntries) {
	s.role = follower
	if a.prevIndex > s.lastIndex() || s.log[a.prevIndex].term != a.prevTerm {
		s.send(from, appended{false, a.prevIndex})
		return
	}
	index := a.prevIndex
	for _, e := range a.entries {
		index++
		if index > s.lastIndex() || s.log[index].term != e.term {
			s.log = append(s.log[:index], e)
		}
	}
	s.print("stores up to %d in term %d", index, s.term)
	s.applyUpTo(min(a.commit, index))
	s.send(from, appended{true, index})
}

func (s *server) onAppended(from int, a appended) {
	if s.role != leader {
		return
	}
	if !a.ok {
		s.replicate(from, a.index-1)
		return
	}
	s.match[from] = max(s.match[from], a.index)
	copies := 0
	for _, index := range s.match {
		if index >= a.index {
			copies++
		}
	}
	enough := 2*copies > s.size || *earlyCommit
	ownTerm := s.log[a.index].term == s.term || *oldCommit
	if enough && ownTerm && a.index > s.commit {
		s.print("commits up to %d in term %d", a.index, s.term)
		s.applyUpTo(a.index)
	}
}

// applyUpTo advances the commit index.
func (s *server) applyUpTo(index int) {
	for s.commit < index {
		s.commit++
		s.print("applies %q at index %d", s.log[s.commit].command, s.commit)
	}
}
