# Updating a ghost does not tick the clock, so each process has had one tick, with or without `note`.
# expect: states=6, transitions=7, depth=3
protocol GhostDoesNotTick
shared var at_a: stamp? = none
shared var at_b: stamp? = none
process A:
    clock lamport
    var noted: bool = false
    ghost var first: stamp? = none
    ghost var second: stamp? = none
    def keep(time):
        second = time
    action note when not noted:
        noted = true, first = now
        if first == now:
            keep(now)
    action mark when noted and at_a == none:
        at_a = now
process B:
    clock lamport
    action mark when at_b == none:
        at_b = now
invariant level: at_a != none and at_b != none implies at_a == at_b
invariant same: A.first == A.second
