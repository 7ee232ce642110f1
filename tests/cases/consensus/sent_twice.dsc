protocol SentTwice "what stays may come after a silence, and once for two sends; counted copies do neither"

message Knock

process Guest:
    on start:
        send Knock to Door
        send Knock to Door

process Door:
    timer patience after silence
    var knocks: 0..2 = 0
    var asleep: bool = false
    var woken: bool = false

    on start:
        start patience

    on Knock:
        knocks = min(knocks + 1, 2), woken = asleep

    on timeout patience:
        asleep = true

network:
    duplicate

invariant undisturbed: not Door.woken
eventually once: Door.knocks > 0
eventually twice: Door.knocks == 2
eventually sleeps: Door.asleep

check counted: network.duplicate = 3 expect holds
check late: expect violates undisturbed in 3 steps
check merged: expect violates twice
check one_is_lost: network.loss = 1, only = {once, sleeps} expect holds
check one_is_lost_in_order: network.order = fifo, network.loss = 1, only = {once, sleeps, undisturbed} expect holds
