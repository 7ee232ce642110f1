protocol Blame "a liar has said what was believed, and one that was not needed may have said nothing"

message Vote kept, Veto

process Voter[3]:
    on start:
        send Vote to Chair

process Chair:
    var passed: bool = false
    var vetoed: bool = false

    on 2 Vote:
        passed = true

    on Veto:
        vetoed = true

faults:
    byzantine up to 2 of Voter

invariant votes: Chair.passed implies count(p in Voter if said(Vote, p)) >= 2
invariant vetoes: Chair.vetoed iff any(said(Veto, p) for p in Voter)
reachable one_kept_silent: Chair.passed and len(honest(Voter)) == 1 and not all(said(Vote, p) for p in Voter)
final: true

check two_liars: expect holds
check in_order: network.order = fifo expect holds
