protocol HandlerFairness "A fair handler runs although another one keeps taking its message, with or without timestamps"

const FAIRNESS = 2

message Ball

process Player:
    clock lamport
    var caught: bool = false
    ghost var hit_at: stamp? = none

    on start:
        send Ball to self

    on Ball:
        hit_at = now
        send Ball to self

    fair on Ball when FAIRNESS == 1:
        caught = true

    strong fair on Ball when FAIRNESS == 2:
        caught = true

eventually ends: Player.caught
reachable hit: Player.hit_at != none

check strongly: expect holds
check weakly: FAIRNESS = 1 expect holds
check in_order: network.order = fifo expect holds
check never: FAIRNESS = 0 expect violates ends
