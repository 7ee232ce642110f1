# holds: The length of a process set is its size.
protocol P
const N = 2

process Node[N]:
    var v: set[Node] = {}
    action a(q in Node):
        v += {q}
    action b when 2 * len(v) > len(Node):
        pass
invariant i: true
check all: N = every expect holds
