protocol Terms "An election in which each node votes once per term"

const N = 3
const TERMS = 2
const QUORUM = N / 2 + 1

message AskVote(term: 1..TERMS), Vote(term: 1..TERMS)

process Node[N]:
    durable var term: 0..TERMS = 0
    var role: follower | candidate | leader = follower
    var votes: set[Node] = {}

    action stand when role != leader:
        require term < TERMS  # only bounds the model
        term += 1, role = candidate, votes = {self}
        send AskVote(term) to others

    on AskVote(t) from p:
        if t > term:
            term = t, role = follower, votes = {}
            send Vote(t) to p

    on Vote(t) from p when t == term and role == candidate:
        votes += {p}
        if len(votes) >= QUORUM:
            role = leader

network:
    duplicate
faults:
    crash up to 1 of Node
    recover up to 1 of Node

invariant one_leader:
    forall p, q in Node: p != q and p.role == leader and q.role == leader implies p.term != q.term
final: true

check three: expect holds
