protocol IndexedTimers "entries of timers with and without durations"

const RESETS = true

type Lane = fast | slow

process Node[2]:
    durable var fired: set[Node] = {}
    var done: bool = false
    timer retry[Node]
    timer last after retry

    on start:
        start last
        for q in Node:
            start retry[q]

    fair action reset when RESETS and running(retry[self]):
        stop retry[self]
        start retry[self]

    on timeout retry[q]:
        fired += {q}

    on timeout last:
        done = true

process Road:
    var open: bool = false
    var order: list[Lane, 2] = []
    timer trip[Lane]
    timer gate = 2

    on start:
        start gate
        start trip[fast] for 1
        start trip[slow] for 3

    on timeout gate:
        open = true

    on timeout trip[lane] when open:
        order += [lane]

faults:
    crash up to 0 of Road

final: true
invariant in_order: len(Road.order) == 0 or Road.order[0] == fast
invariant last_is_last: forall p in Node: p.done implies p.fired == Node
eventually others_fire: forall p in Node: Node - {p} <= p.fired
eventually own_fires: forall p in Node: p in p.fired

check safe: faults.crash.Road = 1, only = {in_order, last_is_last} expect holds
check untouched: timed = false, only = others_fire expect holds
check interrupted: timed = false, only = own_fires expect violates own_fires
check left_alone: timed = false, RESETS = false, only = own_fires expect holds
