protocol VotesAfterACrash "retransmissions refill a tally that a crash has erased, one vote at a time"

message Vote kept

process Voter[2]:
    fair action vote:
        send Vote to Chair

process Chair:
    var passed: bool = false

    on 2 Vote when not passed:
        passed = true

invariant settled: quiet and up(Chair) implies Chair.passed
always eventually passes: Chair.passed or not up(Chair)
final: Chair.passed or not up(Chair)

check unordered: faults.crash.Chair = 1, faults.recover.Chair = 1 expect holds
check in_order: network.order = fifo, faults.crash.Chair = 1, faults.recover.Chair = 1 expect holds
