protocol SharedGate "another process gives a message its effect, through a shared variable"

message Knock

shared var is_open: bool = false

process Guest:
    timer wait = 3

    on start:
        send Knock to Host
        send Knock to Host
        start wait

    on timeout wait:
        is_open = true

process Host:
    var has_guest: bool = false

    on Knock:
        if is_open:
            has_guest = true

network:
    delay 1..3

invariant alone: not Host.has_guest

check slow: expect violates alone
check fast: network.delay = 1..2 expect holds
