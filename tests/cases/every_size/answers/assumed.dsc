# unknown: It holds only by its assumption.
protocol P
const N = 2
assume t waits until x
process Node[N]:
    var x: bool = false
    var y: bool = false
    timer t
    on start:
        start t
    action a when not x:
        x = true
    on timeout t:
        y = true
invariant i: forall p in Node: p.y implies p.x
check all: N = every expect holds
