# A tuple compares each field by that field's own order, so concurrent vectors leave it unordered.
protocol VectorsInTuples

process Node[2] ordered:
    clock vector
    var first: vector[Node]? = none
    var second: vector[Node]? = none

    action tick when second == none:
        if first == none:
            first = now
        else:
            second = now

def done(p) = p.second != none
def before(p, q) = (p.first, p) < (q.first, q)

invariant total: forall p, q in Node: p != q and done(p) and done(q) implies before(p, q) or before(q, p)
invariant concurrent: forall p, q in Node: p != q and done(p) and done(q) implies not ((0, p.first) >= (0, q.first))
invariant causal: forall p in Node: done(p) implies (p.first, 1) < (p.second, 0) <= (p.second, 0) < (p.second, 1)
invariant earlier_field: forall p in Node: done(p) implies (1, p.first) > (0, p.second) >= (0, p.first)

final: true

check tie_break: only = {total} expect violates total in 4 steps
check fields: only = {concurrent, causal, earlier_field} expect holds
