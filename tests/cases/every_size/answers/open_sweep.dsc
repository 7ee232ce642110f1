# refused: The sweep has other members for each size.
protocol P
const N = 2

process Node[N]:
    var x: bool = false
invariant i: forall p in Node: up(p)
check all: N = every, faults.crash in 0..N / 2 expect holds
