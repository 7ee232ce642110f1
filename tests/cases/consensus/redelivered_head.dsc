protocol RedeliveredHead "the head of a queue is redelivered forever only if it is sent forever"

const ENDLESS = false

message Close kept
message Last

process Sender:
    on start:
        send Close to Door
        send Last to Door
        send Close to Door

    action again when ENDLESS:
        send Close to Door

process Door:
    var open: bool = true
    var got: bool = false

    fair action reopen when not open:
        open = true

    on Close when open:
        open = false

    on Last:
        got = true

network:
    order fifo

eventually passed: Door.got
final: true

check once: expect holds
check endless: ENDLESS = true expect violates passed
