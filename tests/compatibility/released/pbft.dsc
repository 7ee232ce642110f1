protocol PBFT "PBFT: agreement across a view change with F Byzantine replicas of N > 3F"
# M. Castro, B. Liskov: Practical Byzantine fault tolerance. OSDI 1999. One sequence number, and views 0 and 1.
# The primary of each view is a separate process, and one may be Byzantine in addition to the F replicas.

const N = 4 in 3..7
const F = 1 in 1..2                     # Byzantine replicas that the quorums tolerate
const QUORUM = N - F                    # the largest usable quorum, since F replicas may be silent
const COMMIT = true                     # false (bug): prepared requests are executed without a commit phase
const ASK = true                        # false (bug): the view change ignores requests prepared in view 0

enum Request = a | b

message Propose(r: Request), Prepare(view: 0..1, r: Request), Commit(view: 0..1, r: Request), Change(prepared: Request?)

# View 1 may start with r if its primary shows a quorum of view changes, none of which prepared another request.
def certified(r) = count(q in Replica if signed(Change(none), q) or signed(Change(r), q)) >= QUORUM or not ASK

process Primary[2] ordered:
    var proposed: bool = false

    on start:
        if self == 0:
            send Propose(a) to Replica

    on QUORUM Change(each prepared) when not proposed:
        choose r in Request:
            require all(prepared[q] in {none, r} for q in prepared)
            proposed = true
            send Propose(r) to Replica

process Replica[N]:
    var view: 0..1 = 0
    var accepted: Request? = none       # the request accepted in this view
    var prepared: Request? = none
    var committed: set[0..1] = {}
    var executed: Request? = none

    on Propose(r) from p in Primary when p == view and accepted == none and (view == 0 or certified(r)):
        accepted = r
        send Prepare(view, r) to Replica

    on QUORUM Prepare(v, r) when v == view and r == accepted and v not in committed:
        prepared = r, committed += {v}
        send Commit(v, r) to Replica

    on (QUORUM if COMMIT else 1) Commit(v, r) when r == prepared and executed == none:
        executed = r

    fair action change_view when view == 0:
        view = 1, accepted = none
        send Change(prepared) to Primary.last

network:
    duplicate
faults:
    byzantine up to F of Replica
    byzantine up to 1 of Primary

invariant agreement: len({p.executed for p in honest(Replica) if p.executed != none}) <= 1
reachable all_execute: all(p.executed != none for p in honest(Replica))
reachable in_both_views: all(p.committed == {0, 1} for p in honest(Replica))
eventually execution for p in honest(Replica): honest(Primary.last) implies p.executed != none
final: true

check four: only = {agreement, all_execute, in_both_views} expect holds
check goes_on: faults.byzantine.Primary = 0, only = execution expect holds

# Quorums may share no honest replica: with two Byzantine replicas, with quorums of 2F, or with N = 3.
check two_liars: faults.byzantine.Replica = 2, only = agreement expect violates agreement in 6 steps
check small_quorum: QUORUM = 2 * F, only = agreement expect violates agreement in 6 steps
check three: N = 3, only = agreement expect violates agreement in 6 steps

# Three replicas with unanimous quorums agree, but one silent replica blocks them.
check three_wait: N = 3, QUORUM = 3, only = {agreement, all_execute} expect holds
check three_stop: N = 3, QUORUM = 3, faults.byzantine.Primary = 0, only = execution expect violates execution

# One replica executes a request, and the others start view 1 with a different one.
check no_commit: COMMIT = false, only = agreement expect violates agreement in 10 steps
check not_asked: ASK = false, only = agreement expect violates agreement in 12 steps
