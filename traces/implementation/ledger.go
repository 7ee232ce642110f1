// Three sites share a ledger, and take turns by Ricart and Agrawala's algorithm.
// Each site has its own UDP socket on the loopback interface.
//
//	go run ledger.go > fixed.log
//	go run ledger.go -bug > buggy.log
//	go run ledger.go -hang > stuck.log
package main

import (
	"flag"
	"fmt"
	"log"
	"net"
	"os"
	"sync"
	"time"
)

const sites, turns = 3, 2

var bug = flag.Bool("bug", false, "compare a request with the current clock, not with the site's own ticket")
var hang = flag.Bool("hang", false, "wait for a reply from every site, including this one")

var sockets [sites]net.PacketConn

type site struct {
	sync.Mutex
	id, clock int
	ticket    int   // the clock at the site's pending request, or 0
	deferred  []int // the sites that get their reply when this one closes the ledger
	inside    bool
	replies   chan bool
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func (s *site) send(to int, kind string, ticket int) {
	log.Printf("site %d sends %s to %d", s.id, kind, to)
	_, err := sockets[s.id].WriteTo(fmt.Appendln(nil, kind, s.id, ticket), sockets[to].LocalAddr())
	must(err)
}

// goesFirst reports whether this site's request precedes that of another site.
func (s *site) goesFirst(ticket, from int) bool {
	own := s.ticket
	if *bug {
		own = s.clock
	}
	return s.ticket != 0 && (own < ticket || own == ticket && s.id < from)
}

func (s *site) listen() {
	packet := make([]byte, 64)
	for {
		size, _, err := sockets[s.id].ReadFrom(packet)
		must(err)
		var kind string
		var from, ticket int
		_, err = fmt.Sscan(string(packet[:size]), &kind, &from, &ticket)
		must(err)
		time.Sleep(2 * time.Millisecond) // the delay of a real network
		s.receive(kind, from, ticket)
	}
}

func (s *site) receive(kind string, from, ticket int) {
	s.Lock()
	defer s.Unlock()
	log.Printf("site %d got %s from %d", s.id, kind, from)
	s.clock = max(s.clock, ticket) + 1
	switch {
	case kind == "Reply":
		s.replies <- true
	case s.inside || s.goesFirst(ticket, from):
		s.deferred = append(s.deferred, from)
	default:
		s.send(from, "Reply", 0)
	}
}

func (s *site) request() {
	s.Lock()
	defer s.Unlock()
	s.clock++
	s.ticket = s.clock
	log.Printf("site %d wants the ledger, ticket %d", s.id, s.ticket)
	for other := range sites {
		if other != s.id {
			s.send(other, "Request", s.ticket)
		}
	}
}

func (s *site) open() {
	awaited := sites - 1
	if *hang {
		awaited = sites
	}
	for range awaited {
		<-s.replies
	}
	s.Lock()
	defer s.Unlock()
	s.inside = true
	log.Printf("site %d opens the ledger", s.id)
}

func (s *site) close() {
	s.Lock()
	defer s.Unlock()
	log.Printf("site %d closes the ledger", s.id)
	s.inside = false
	s.ticket = 0
	for _, other := range s.deferred {
		s.send(other, "Reply", 0)
	}
	s.deferred = nil
}

func main() {
	flag.Parse()
	log.SetOutput(os.Stdout)
	log.SetFlags(log.LstdFlags | log.Lmicroseconds)
	for id := range sites {
		socket, err := net.ListenPacket("udp", "127.0.0.1:0")
		must(err)
		sockets[id] = socket
	}
	var running sync.WaitGroup
	running.Add(sites)
	for id := range sites {
		s := &site{id: id, replies: make(chan bool, sites)}
		go s.listen()
		go func() {
			defer running.Done()
			for range turns {
				s.request()
				s.open()
				time.Sleep(20 * time.Millisecond)
				s.close()
			}
		}()
	}
	time.AfterFunc(3*time.Second, func() { os.Exit(1) })
	running.Wait()
}
