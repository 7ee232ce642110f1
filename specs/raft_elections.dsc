protocol RaftElections "a term has one leader, if every node keeps its term and its vote on disk"
# D. Ongaro, J. Ousterhout: In search of an understandable consensus algorithm. USENIX ATC 2014, section 5.2.
# Elections alone: the logs are empty, so that everybody is worth a vote.

const N = 3 in 1..5
const TERMS = 2 in 1..4
const VOTE_ON_DISK = true               # false: a bug, a crash undoes the vote
const TERM_ON_DISK = true               # false: a bug, a crash undoes the term

message RequestVote(term: 1..TERMS), Vote(term: 1..TERMS)

process Node[N]:
    durable var term: 0..TERMS = 0
    durable var vote: Node? = none      # in this term
    var role: follower | candidate | leader = follower
    ghost var led: set[1..TERMS] = {}

    # It has not heard of a leader for a while.
    action campaign when role != leader and term < TERMS:
        term += 1, vote = self, role = candidate
        send RequestVote(term) to others
        send Vote(term) to self

    on RequestVote(t) from q when t > term or t == term and vote == none:
        if t > term:
            term = t, role = follower
        vote = q
        send Vote(t) to q

    on N / 2 + 1 Vote(t) when t == term and role == candidate:
        role = leader, led += {term}

    on recover:
        if not VOTE_ON_DISK:
            vote = none
        if not TERM_ON_DISK:
            term = 0

network:
    duplicate
faults:
    crash up to 0 of Node
    recover up to 1 of Node

# Also one after the other.
invariant one_leader: forall p in Node, q in Node, t in p.led: p == q or t not in q.led

reachable succession: exists p in Node, q in Node: p != q and 1 in p.led and 2 in q.led

# Everybody votes for itself, and the term passes without a leader.
reachable split_vote: all(p.role == candidate and p.term == 1 for p in Node)

final: true

check three: expect holds
check four: N = 4, TERMS = 1, only = {one_leader, split_vote} expect holds
check crash: TERMS = 1, faults.crash = 1, only = {one_leader, split_vote} expect holds

# Who has led a term, or voted in it, votes for somebody else.
check forgets_its_vote: TERMS = 1, VOTE_ON_DISK = false, faults.crash = 1 expect violates one_leader in 8 steps
check forgets_its_term: TERMS = 1, TERM_ON_DISK = false, faults.crash = 1 expect violates one_leader in 8 steps

# Any number of nodes, crashes and recoveries.
check all: N = every, faults.crash = 1 expect holds
