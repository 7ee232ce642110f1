# violated: Numbers in a set are added up, not named one by one.
protocol P
const N = 2

process Node[N]:
    var v: set[0..15] = {}
    action a(q in 0..0) when len(v) != 4:
        v += {q}
invariant i: count(p in Node if p.v != {}) < 4
check all: N = every expect holds
