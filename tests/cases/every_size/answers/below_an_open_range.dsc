# violated: A plain 0 has a number before it, and that of an open range has none.
protocol P
const N = 2
const T = 2
process Node[N]:
    var t: 0..T = 0
invariant i: forall p in Node: len(Node) < 4 or p.t not in {x for x in 0..1 if x - 1 < x}
check all: N = every, T = every expect holds
