protocol Watermarks "A consumer merges stamped streams in order, by waiting for the head of each"

const N = 4
const RECORDS = 11

message Record(ts: stamp)

process Producer[N] ordered:
    clock lamport
    var produced: 0..RECORDS = 0

    action produce when produced < RECORDS:
        produced += 1
        send Record(now) to Consumer

process Consumer:
    var heads: map[Producer, stamp?] = {p: none for p in Producer}
    var watermark: stamp? = none

    on Record(ts) from p:
        if heads[p] != none:
            defer
        heads[p] = ts

    action emit(p in Producer) when all(heads[q] != none for q in Producer) and all(heads[p] <= heads[q] for q in Producer):
        assert watermark == none or watermark <= heads[p]
        watermark = heads[p], heads[p] = none

network:
    order fifo

final: true

check large: expect holds
