protocol RestartBeforeAHeal "a vote refills an erased tally only after its link is repaired"

message Vote kept

process Voter:
    on start:
        send Vote to Chair

process Chair:
    var isolated: bool = false
    var passed: bool = false

    on recover:
        isolated = not linked(self, Voter)

    on 1 Vote when not passed:
        passed = true

network:
    cut up to 1
    heal

faults:
    crash up to 1 of Chair
    recover up to 1 of Chair

reachable late: Chair.isolated and Chair.passed
invariant healed: Chair.isolated and Chair.passed implies linked(Chair, Voter)
final: true

check unordered: expect holds
check in_order: network.order = fifo expect holds
