protocol Failover "An election with heartbeats: a follower stands if its leader falls silent"

const N = 3
const TERMS = 2
const BEAT = 200ms
const TIMEOUT = 1s

type Term = 0..TERMS

message Ask(term: Term), Vote(term: Term), Beat(term: Term)

process Node[N]:
    var role: follower | candidate | leader = follower
    var term: Term = 0
    var votes: 0..N = 0
    timer election = TIMEOUT..2 * TIMEOUT
    timer beat = BEAT

    on start:
        start election

    # With `when term < TERMS` instead, the timer would have no deadline in the last term.
    on timeout election:
        if term < TERMS:
            term += 1
            role = candidate
            votes = 1
            send Ask(term) to others
        start election

    on Ask(t) from c:
        if t > term:
            term = t
            role = follower
            stop beat
            start election
            send Vote(t) to c

    on Vote(t):
        if role == candidate and t == term:
            votes += 1
            if 2 * votes > N:
                role = leader
                stop election
                send Beat(term) to others
                start beat

    on timeout beat:
        send Beat(term) to others
        start beat

    on Beat(t):
        if t >= term:
            term = t
            role = follower
            stop beat
            start election

network:
    order fifo
    delay 0..20ms
    reset

faults:
    crash up to 1 of Node

invariant one_leader: forall t in Term: count(p in Node if p.role == leader and p.term == t) <= 1
final: true

check usual: expect holds
