protocol SecondVoteWaitsForAHeal "using the first copy of a vote does not use up one that waits on a failed link"

message Vote kept

process Voter:
    var again: bool = false

    on start:
        send Vote to Chair

    action vote when not again and not linked(self, Chair):
        again = true
        send Vote to Chair

process Chair:
    var heard_over_link: bool = false

    on 1 Vote:
        heard_over_link = linked(self, Voter)

network:
    cut up to 1
    heal up to 1

progress counted: Voter.again and linked(Voter, Chair) ~> Chair.heard_over_link
final: true

check unordered: expect holds
check in_order: network.order = fifo expect holds
