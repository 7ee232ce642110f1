# holds: Who joins a queue leaves its head alone.
protocol P
const N = 2
shared var l: list[Node,N] = []
process Node[N]:
    action a when self not in l:
        l += [self]
    action e when len(l) > 0 and l[0] == self and not cs:
        cs = true
    action x when cs:
        cs = false
        l = tail(l)
    var cs: bool = false
invariant i: count(p in Node if p.cs) <= 1
check all: N = every expect holds
