protocol ReachableByRedelivery "the fairness of redeliveries creates no trap, and hides none"

const FRAGILE = false

message Flip kept

process Sender:
    on start:
        send Flip to Coin

process Coin:
    var heads: bool = false
    var flips: 0..4 = 0

    on Flip when flips < 4:
        heads = not heads
        if FRAGILE:
            flips += 1

always reachable again: Coin.heads
eventually once: Coin.heads
final: true

check alone: only = again expect holds
check with_liveness: expect holds
check real_trap: FRAGILE = true expect violates again in 4 steps
