protocol Timed "durations together with parameters, loops, helpers, `enabled` and logical clocks"

const WAIT = 2

message Ping(at: stamp)

process Node[2]:
    clock lamport
    var tries: 0..2 = 0
    var heard: bool = false
    timer retry

    action begin(n in 1..2) when tries == 0:
        tries = n
        ping()

    def ping():
        for p in others:
            send Ping(now) to p
        if tries == 1:
            start retry for WAIT * tries
        else:
            stop retry

    on timeout retry when not heard:
        tries = 2
        ping()

    on Ping(at):
        heard = heard or at < now

network:
    delay 1..2
faults:
    pause up to 1 for 1

final: true
step counts_up: forall p in Node: p.tries >= old(p.tries)
reachable held_back: exists p in Node: p.tries == 0 and not enabled(p.begin)
progress answered for p in Node, q in Node: p != q and p.tries > 0 ~> q.heard within 3
eventually begins: exists p in Node: p.tries > 0

check exact: only = {counts_up, held_back, answered} expect holds
check sooner: within.answered = 2 expect violates answered
check zero: WAIT = 0 expect violates range
