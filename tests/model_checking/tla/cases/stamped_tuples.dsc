protocol StampedTuples "Timestamps inside tuples in variables and messages"

message Claim(ticket: (stamp, Node))

process Node[2] ordered:
    clock lamport
    var ticket: (stamp, Node)? = none
    var lost = false

    action claim when ticket == none:
        ticket = (now, self)
        send Claim((now, self)) to others

    on Claim(other) when ticket != none:
        lost = other < ticket

final: true
invariant one_wins: not all(p.lost for p in Node)
reachable first_wins: Node[1].lost

check all: expect holds
