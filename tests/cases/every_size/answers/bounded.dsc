# unknown: The violation lies beyond the bound.
protocol P
const N = 2
process A[N]:
    var x: 0..5 = 0
    action a when x < 5:
        x += 1
invariant i: forall p in A: p.x < 5
check all: N = every expect holds within 2 steps
