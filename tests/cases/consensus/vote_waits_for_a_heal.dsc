protocol VoteWaitsForAHeal "a vote that waits on a failed link is new after the repair, whatever its receiver did meanwhile"

message Vote kept

process Voter:
    var voted: bool = false

    action vote when not voted and not linked(self, Chair):
        voted = true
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
    heal up to 1

faults:
    crash up to 1 of Chair
    recover up to 1 of Chair

def is_repaired() = Chair.isolated and Voter.voted and linked(Voter, Chair)

progress counted: is_repaired() ~> Chair.passed
reachable ignored: quiet and is_repaired() and not Chair.passed
final: true

check unordered: only = counted expect holds
check in_order: only = counted, network.order = fifo expect holds
check never_ignored: only = ignored expect violates ignored
