# refused: Not all pairs of the two constants are allowed.
protocol P
const N = 2
const K = 1 in 1..N
process Node[N]:
    var x: bool = false
invariant i: len(Node) >= K
check all: N = every, K = every expect holds
