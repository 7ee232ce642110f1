protocol RaftMembership "who changes one member at a time must first have committed an entry of its own term"
# D. Ongaro: Consensus: bridging theory and practice. Dissertation, Stanford 2014, chapter 4. H. Zhang and B. Amos
# found the defect; he told the mailing list raft-dev of it, and of the repair, in 2015.
# To be elected, to replicate the log and to commit are one step each, in which a leader reads and writes the others.
# The messages that this takes are in raft.dsc.

const N = 4 in 3..4
const TERMS = 3 in 1..4
const LOG = 2 in 1..3
const OWN_TERM = true                   # false: the defect, a new leader may change the members at once
const ONE_AT_A_TIME = true              # false: a bug, the next change does not wait for the last one

# An entry has the members that are in force from there on, committed or not. An empty one has those before it.
record Entry(term: 1..TERMS, members: set[Node])

shared var term: map[Node, 1..TERMS] = {p: 1 for p in Node}
shared var log: map[Node, list[Entry, LOG]] = {p: [] for p in Node}

def members(entries) = Node if entries == [] else entries[len(entries) - 1].members
def last_term(entries) = 0 if entries == [] else max(e.term for e in entries)
def begins(all_of, some) = len(some) <= len(all_of) and all_of[..len(some)] == some
def majority(nodes, of) = 2 * len(nodes & of) > len(of)
def up_to_date(a, b) = (last_term(a), len(a)) >= (last_term(b), len(b))
def changed(nodes, q) = nodes - {q} if q in nodes else nodes + {q}

process Node[N] ordered:
    var led: 0..TERMS = 1 if self == 0 else 0   # the latest term for which it was elected
    var committed: list[Entry, LOG] = []

    # Two rivals are enough.
    action lead(voters in subsets(Node)) when self <= 1 and self in voters and majority(voters, members(log[self])):
        require all(term[q] < TERMS and up_to_date(log[self], log[q]) for q in voters)
        led = max(term[q] for q in voters) + 1
        for q in voters:
            term[q] = led

    action change(q in Node) when led == term[self] and len(log[self]) < LOG:
        require committed == log[self] or not ONE_AT_A_TIME
        require last_term(committed) == led or not OWN_TERM
        log[self] += [Entry(led, changed(members(log[self]), q))]

    # A new leader begins its term with an empty entry.
    action begin when led == term[self] and last_term(log[self]) < led and len(log[self]) < LOG:
        log[self] += [Entry(led, members(log[self]))]

    action replicate(q in others) when led == term[self] and led == last_term(log[self]) and led >= term[q]:
        term[q] = led, log[q] = log[self]

    # Only with an entry of its own term: raft_figure_8.dsc.
    action commit when led == term[self] and led == last_term(log[self]):
        require majority({q for q in Node if log[q] == log[self]}, members(log[self]))
        committed = log[self]

# What is committed is in the log of every later leader.
invariant leader_completeness:
    forall p, q in Node: p.led < q.led and q.led == term[q] implies begins(log[q], p.committed)

reachable removed: exists p in Node: len(members(p.committed)) < N
final: true

check three: N = 3, TERMS = 2, LOG = 3 expect holds
check four: expect holds

# Two leaders remove each other, each from the four members that it knows. Then two nodes are a majority for either,
# and these need not meet.
check defect: LOG = 1, OWN_TERM = false expect violates leader_completeness in 6 steps

# After two changes at once the leader is a majority by itself. So are the others, who know of three members.
check two_at_once: N = 3, TERMS = 2, LOG = 3, ONE_AT_A_TIME = false expect violates leader_completeness in 7 steps
