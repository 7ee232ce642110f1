protocol RaftFigure8 "an entry of an earlier term may be lost, although a majority has it"
# D. Ongaro, J. Ousterhout: In search of an understandable consensus algorithm. USENIX ATC 2014, figure 8.
# Three nodes: a leader and its voter are a majority, and the third hears nothing from them. An election is one step,
# in which the leader reads the term and the log of the voter; raft_log.dsc has it in pieces.

const TERMS = 4 in 1..4
const LOG = 1 in 1..2
const OWN_TERM = true                   # false: a bug, entries of any term are committed by counting who has them
const CUTS = false                      # true: a bug, what arrives late cuts a log that has grown since

message Append(term: 1..TERMS, entries: list[1..TERMS, LOG])
message Appended(term: 1..TERMS, entries: list[1..TERMS, LOG])

# Of an entry only its term counts.
shared var term: map[Node, 0..TERMS] = {p: 0 for p in Node}
shared var log: map[Node, list[1..TERMS, LOG]] = {p: [] for p in Node}

def up_to_date(a, b) = (max([0] + a), len(a)) >= (max([0] + b), len(b))
def may_lead(p, voter) = max(term[p], term[voter]) < TERMS and up_to_date(log[p], log[voter])
def begins(all_of, some) = len(some) <= len(all_of) and all_of[..len(some)] == some

process Node[3] ordered:                # the last one votes, and never leads
    var led: 0..TERMS = 0               # the latest term for which it was elected
    var follower: Node? = none
    var committed: list[1..TERMS, LOG] = []

    action lead(voter in others) when self != Node.last and may_lead(self, voter):
        led = max(term[self], term[voter]) + 1, follower = voter
        term[self] = led, term[voter] = led
        if log[self] != []:
            send Append(led, log[self]) to voter

    action propose when 0 < led == term[self] and len(log[self]) < LOG:
        log[self] += [led]
        send Append(led, log[self]) to follower

    on Append(t, entries) from q when t == term[self]:
        if CUTS or not begins(log[self], entries):
            log[self] = entries
        send Appended(t, entries) to q

    on Appended(t, entries) when len(entries) > len(committed) and (t in entries or not OWN_TERM):
        committed = entries

network:
    duplicate

# What is committed is in the log of every later leader.
invariant leader_completeness:
    forall p, q in Node: p.led < q.led and q.led == term[q] implies begins(log[q], p.committed)

# And it stays committed.
step settled: forall p in Node: begins(p.committed, old(p.committed))

reachable commits: exists p in Node: len(p.committed) == LOG
final: true

check own_term: expect holds
check longer: TERMS = 2, LOG = 2 expect holds

# The leader of term 3 has its entry of term 1 on a majority, and commits it. Who has an entry of term 2 is more up to
# date all the same, and leads in term 4.
check figure_8: OWN_TERM = false expect violates leader_completeness in 8 steps

# The follower has acknowledged two entries when it hears of the first one again.
check late_append: TERMS = 2, LOG = 2, CUTS = true expect violates leader_completeness in 7 steps
