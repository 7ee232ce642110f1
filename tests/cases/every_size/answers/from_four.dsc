# holds: The range of a constant is known to the proof.
protocol P
const N = 4 in 4..6
process A[N]:
    var s: set[A] = others
invariant j: forall p in A: len(p.s) >= 3
check all: N = every expect holds
