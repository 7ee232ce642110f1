# A redelivery runs a handler like any other copy, and so satisfies its fairness.
protocol Copies

enum Game = late_catch | strong_hold | weak_hold | swinging

const GAME = late_catch

message Ball kept
message Whistle

process Player:
    var held: bool = false
    var won: bool = false

    on start:
        send Ball to self
        if GAME == swinging:
            send Whistle to self

    on Ball when GAME == late_catch and not held:
        held = true

    strong fair on Ball when GAME == late_catch and not won:
        won = not held
        held = false
        send Ball to self

    strong fair on Ball when GAME == strong_hold:
        held = true

    fair on Ball when GAME == weak_hold:
        held = true

    on Ball when GAME in {strong_hold, weak_hold} and held:
        held = false
        send Ball to self

    # Redeliveries do not let the ball stay at the head of its queue.
    fair action swing when GAME == swinging and not won:
        held = not held

    strong fair on Ball when GAME == swinging and held:
        held = true

    on Whistle:
        won = true

eventually always settles: Player.won or Player.held
final: true

check unordered: expect violates settles
check strongly_in_order: GAME = strong_hold, network.order = fifo expect violates settles
check weakly_in_order: GAME = weak_hold, network.order = fifo expect violates settles
check head_leaves: GAME = swinging, network.order = fifo expect holds
