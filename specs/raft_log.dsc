protocol RaftLog "what a majority has stored in the term of its leader is in the log of every later leader"
# D. Ongaro, J. Ousterhout: In search of an understandable consensus algorithm. USENIX ATC 2014, sections 5.2 to 5.4.
# Messages carry whole logs, for they are short, and of an entry only its term counts.

const N = 3 in 2..5
const TERMS = 2 in 1..4
const LOG = 1 in 1..3
const OWN_TERM = true                   # false: a bug that takes four terms, see raft_figure_8.dsc
const DISK = true                       # false: a bug, the vote is forgotten in a crash
const UP_TO_DATE = true                 # false: a bug, whoever asks first gets the vote

message RequestVote(term: 1..TERMS, log: list[1..TERMS, LOG]), Vote(term: 1..TERMS)
message Append(term: 1..TERMS, log: list[1..TERMS, LOG]), Appended(term: 1..TERMS, length: 1..LOG)

def up_to_date(a, b) = (max([0] + a), len(a)) >= (max([0] + b), len(b))
def begins(log, some) = len(some) <= len(log) and log[..len(some)] == some

process Node[N]:
    durable var term: 0..TERMS = 0
    durable var voted: 0..TERMS = 0     # the latest term in which it has
    durable var log: list[1..TERMS, LOG] = []
    var role: follower | candidate | leader = follower
    var commit: 0..LOG = 0

    action campaign when role != leader and term < TERMS:
        term += 1, voted = term, role = candidate
        send RequestVote(term, log) to others

    on RequestVote(t, theirs) from q when t >= term and t > voted:
        term = t, role = follower
        if up_to_date(theirs, log) or not UP_TO_DATE:
            voted = t
            send Vote(t) to q

    # Half of all are a majority together with the node itself.
    on N / 2 Vote(t) when t == term and role == candidate:
        role = leader
        if log != []:
            send Append(term, log) to others

    action propose when role == leader and len(log) < LOG:
        log += [term]
        send Append(term, log) to others

    on Append(t, entries) from q when t >= term:
        term = t, role = follower
        if not begins(log, entries):
            log = entries
        send Appended(t, len(entries)) to q

    on N / 2 Appended(t, length) when t == term and role == leader and length > commit:
        require log[length - 1] == term or not OWN_TERM
        commit = length

    on recover:
        voted = voted if DISK else 0

network:
    duplicate
faults:
    crash up to 0 of Node
    recover up to 1 of Node

def leaders() = {p for p in Node if p.role == leader}

invariant one_leader: forall p, q in leaders(): p == q or p.term != q.term
invariant matching:
    forall p, q in Node, n in 1..min(len(p.log), len(q.log)): p.log[n - 1] != q.log[n - 1] or p.log[..n] == q.log[..n]
invariant complete:
    forall p in Node, q in leaders(): q.term >= p.term implies begins(q.log, p.log[..p.commit])
reachable commits: exists p in Node: p.commit == LOG
final: true

check two_terms: expect holds
check two_entries: LOG = 2 expect holds
check asks_first: UP_TO_DATE = false expect violates complete in 9 steps
check forgets: TERMS = 1, DISK = false, faults.crash = 1 expect violates one_leader in 8 steps
