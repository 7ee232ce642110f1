protocol StampedOldest "the first probe arrives, although later ones keep overtaking it"
message Probe(at: time)
process Node:
    clock physical
    var began: time = 0
    var arrived: bool = false
    timer gap = 1s
    on start:
        send Probe(now) to Node
        start gap
    on timeout gap:
        send Probe(now) to Node
    on Probe(at):
        if at == began:
            arrived = true
        elif not arrived:
            send Probe(now) to Node
eventually first: Node.arrived
check plain: expect holds
