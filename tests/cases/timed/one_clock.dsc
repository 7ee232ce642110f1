protocol OneClock "however a clock drifts, its timers keep their order if the later one is at least as long"

const SECOND = 101

process Node:
    clock lamport drift 0.1
    timer first = 100
    timer second = SECOND

    on start:
        start first
        start second

    on timeout first:
        pass

    on timeout second:
        pass

process Other:
    clock drift 0.1
    timer third = 100

    on start:
        start third

    on timeout third:
        pass

progress in_order: not running(Node.second) ~> not running(Node.first) within 1
progress across: not running(Node.first) ~> not running(Other.third) within 21

check ordered: expect holds
check clocks_differ: within.across = 20 expect violates across in 2 steps
check perfect: clock.drift = 0, within.across = 1, only = {across} expect holds
