protocol InOrder "in a fifo network a quorum counts what has left its channel, and repeating a message fills no queue"

const NEEDED = 2

message Hello, Vote kept

process Voter[2]:
    on start:
        send Hello to Chair

    fair action vote:
        send Vote to Chair

process Chair:
    durable var known: set[Voter] = {}
    var passed: bool = false

    on Hello from q:
        known += {q}

    on NEEDED Vote when not passed:
        passed = true

network:
    order fifo

invariant introduced: Chair.passed implies Chair.known == Voter
always eventually passes: Chair.passed or not up(Chair)
final: Chair.passed or not up(Chair)

check in_order: expect holds
check overtaken: network.order = unordered expect violates introduced in 3 steps
check retries_beat_losses: network.loss = 1, only = passes expect holds
check counted_again: faults.crash.Chair = 1, faults.recover.Chair = 1, only = passes expect holds
check in_vain: NEEDED = 3 expect deadlock in 6 steps
