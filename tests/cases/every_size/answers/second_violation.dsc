# violated: Another invariant breaks in a smaller instance.
protocol P
const N = 2
process A[N]:
    var x: bool = false
    action a:
        x = true
invariant i: count(p in A if p.x) < 1
invariant j: count(p in A if p.x) < 2
check all: N = every expect violates j
