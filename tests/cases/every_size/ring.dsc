protocol Ring "neighbours, stamps, queues and silence"
message Pass(at: stamp?, first: Node), Back

process Node[3] ring:
    clock lamport
    var oldest: stamp? = none
    var line: list[Node, 3] = []
    var met: set[Node] = {}
    timer rest after silence

    action begin when not running(rest):
        send Pass(now if oldest == none else none, self) to next(self)
        start rest

    on Pass(at, first) from q:
        oldest = at if oldest == none or at == none else min(at, oldest), line += [first]
        send Back to previous(self)

    on Back:
        line = tail(line)

    on timeout rest:
        for q in others:
            if q in line:
                met += {q}
            else:
                met -= {q}

invariant neighbours: forall p in Node: next(p) in p.met implies previous(next(p)) in p.line
final: true

check fifo: network.order = fifo expect holds
check cut: network.cut = 1, network.heal = 1 expect holds
check down: network.order = fifo, faults.down = 1 expect holds
