# A ghost that reads `now` puts timestamps on the messages. They do not weaken the fairness of a handler.
protocol Rally

const PATIENT = true

message Ball, Return

process Server:
    clock lamport

    on start:
        send Ball to Player

    on Return:
        send Ball to Player

process Player:
    clock lamport
    var caught: bool = false
    ghost var hit_at: stamp? = none

    on Ball:
        hit_at = now
        send Return to Server

    strong fair on Ball when PATIENT:
        caught = true

eventually ends: Player.caught
reachable hit: Player.hit_at != none

check unordered: expect holds
check fifo: network.order = fifo expect holds
check never: PATIENT = false expect violates ends
