# holds: Small instances have no faults.
protocol P
const N = 2
const F = (N - 1) / 3
faults:
    crash up to F of Node
process Node[N]:
    var x: bool = false
invariant i: true
check all: N = every expect holds
