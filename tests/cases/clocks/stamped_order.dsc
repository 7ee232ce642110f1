protocol StampedOrder "two probes circulate; nothing forces one to catch up with the other"
message Probe(at: time)
process Node:
    clock physical
    var newest: time? = none
    var overtaken: bool = false
    timer gap = 1s
    on start:
        send Probe(now) to Node
        start gap
    on timeout gap:
        send Probe(now) to Node
    on Probe(at):
        if newest != none and at <= newest:
            overtaken = true
        elif not overtaken:
            newest = at
            send Probe(now) to Node
network:
    delay 2s..inf
eventually reordered: Node.overtaken
final: true
check plain: expect violates reordered
