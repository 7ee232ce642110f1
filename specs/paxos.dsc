protocol Paxos "whoever proposes first asks a majority what may be chosen already, so that only one value ever is"
# L. Lamport: Paxos made simple. ACM SIGACT News 32(4), 2001.
# A proposer has one ballot, numbered by its place, and proposes its own name. For further ballots see paxos_duel.dsc.

const F = 1 in 0..2                     # acceptors that may be missing
const QUORUM = F + 1 in 1..3            # F: a bug, two quorums need not meet
const PROPOSERS = 2 in 1..3
const ADOPT = true                      # false: a bug, a proposer keeps to its own value
const LATEST = true                     # false: a bug, it adopts the oldest value that it hears of
const PROMISE = true                    # false: a bug, an acceptor does what it promised not to do
const DISK = true                       # false: a bug, the promise is not on disk

record Vote(ballot: Proposer, value: Proposer)

message Prepare, Promise(last: Vote?), Accept(value: Proposer)

process Proposer[PROPOSERS] ordered:
    var value: Proposer? = none         # what it proposes

    action prepare:
        send Prepare to Acceptor

    on QUORUM Promise(each last) when value == none:
        value = safe(self, {last[a] for a in last if last[a] != none and ADOPT})
        send Accept(value) to Acceptor

# If somebody has voted, the value of the latest vote may be chosen already. If nobody has, any value will do.
def safe(own, votes) = own if len(votes) == 0 else max(v.value for v in votes if v.ballot == latest(votes))
def latest(votes) = max(v.ballot for v in votes) if LATEST else min(v.ballot for v in votes)

process Acceptor[2 * F + 1]:
    durable var promised: Proposer? = none
    durable var last: Vote? = none
    ghost var voted: set[Proposer] = {}

    on Prepare from p when promised == none or p > promised:
        promised = p
        send Promise(last) to p

    on Accept(value) from p when promised == none or p >= promised or not PROMISE:
        promised = p, last = Vote(p, value), voted += {p}

    on recover:
        promised = promised if DISK else none

network:
    duplicate
faults:
    crash up to 0 of Acceptor
    recover up to 1 of Acceptor

def chosen() = {p.value for p in Proposer if count(a in Acceptor if p in a.voted) >= QUORUM}

invariant agreement: len(chosen()) <= 1
invariant validity: all(signed(Prepare, v) for v in chosen())
reachable first_is_chosen: chosen() == {Proposer.first}
reachable last_is_chosen: chosen() == {Proposer.last}
final: true

check two: expect holds
check three: PROPOSERS = 3 expect holds

# Two quorums without a common acceptor: the second proposer asks one who knows nothing.
check small_quorum: QUORUM = F expect violates agreement in 8 steps

# The oldest vote may be for a value that nobody else has accepted.
check adopts_the_oldest: PROPOSERS = 3, LATEST = false expect violates agreement in 17 steps

# One acceptor is enough for the other mistakes.
check keeps_to_its_own: F = 0, ADOPT = false expect violates agreement in 8 steps
check breaks_its_promise: F = 0, PROMISE = false expect violates agreement in 8 steps
check forgets_its_promise: F = 0, DISK = false, faults.crash = 1 expect violates agreement in 10 steps
check remembers_its_promise: F = 0, faults.crash = 1 expect holds

check all: F = every, PROPOSERS = every, faults.crash = 1 expect holds
