protocol Sessions "Clients write to any shard, and the commit timestamps of each client increase"

const CLIENTS = 3
const SHARDS = 2
const WRITES = 3

message Write, Committed(ts: stamp)

process Client[CLIENTS] ordered:
    clock lamport
    var writes: 0..WRITES = 0
    var waits: bool = false
    var latest: stamp? = none

    action write(s in Shard) when not waits and writes < WRITES:
        writes += 1, waits = true
        send Write to s

    on Committed(ts):
        assert latest == none or latest < ts
        latest = ts, waits = false

process Shard[SHARDS] ordered:
    clock lamport

    on Write from c:
        send Committed(now) to c

final: forall c in Client: not c.waits

check large: expect holds
