protocol Skeen "Atomic multicast: each replica proposes a timestamp, and the greatest one orders the message"

const SENDERS = 2
const REPLICAS = 4

record Slot(ts: stamp, origin: Sender) ordered

message Offer, Proposal(ts: stamp), Decision(ts: stamp)

process Sender[SENDERS] ordered:
    clock lamport
    var offered: bool = false
    var proposals: 0..REPLICAS = 0
    var greatest: stamp? = none

    action offer when not offered:
        offered = true
        send Offer to Replica

    on Proposal(ts):
        proposals += 1
        if greatest == none or ts > greatest:
            greatest = ts
        if proposals == REPLICAS:
            send Decision(greatest) to Replica

process Replica[REPLICAS] ordered:
    clock lamport
    var waiting: set[Slot] = {}
    var decided: set[Sender] = {}
    var delivered: list[Sender, SENDERS] = []

    on Offer from s:
        waiting += {Slot(now, s)}
        send Proposal(now) to s

    on Decision(ts) from s:
        waiting = {w for w in waiting if w.origin != s} + {Slot(ts, s)}
        decided += {s}

    action deliver when waiting != {} and min(waiting).origin in decided:
        delivered += [min(waiting).origin]
        waiting -= {min(waiting)}

network:
    order fifo

invariant one_order:
    forall a in Replica, b in Replica: len(a.delivered) == len(b.delivered) implies a.delivered == b.delivered
final: forall r in Replica: len(r.delivered) == SENDERS

check large: expect holds
