# violated: A set that does not grow ends no search.
protocol P
const N = 2
process B[6]:
    var y: bool = false
process A[N]:
    var x: bool = false
    action a:
        x = true
invariant j: count(p in A if p.x) < 2
check all: N = every expect holds
