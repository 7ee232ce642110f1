protocol Register "Replicas broadcast their writes, and each keeps the one with the greatest timestamp"

const N = 3
const WRITES = 2

record Version(ts: stamp, writer: Replica) ordered

message Write(ts: stamp)

process Replica[N] ordered:
    clock lamport
    var writes: 0..WRITES = 0
    var current: Version? = none

    action write when writes < WRITES:
        writes += 1, current = Version(now, self)
        send Write(now) to others

    on Write(ts) from q:
        if current == none or Version(ts, q) > current:
            current = Version(ts, q)

network:
    order fifo

final: forall p in Replica, q in Replica: p.current == q.current

check large: expect holds
