protocol QuorumOwedOnce "a quorum is owed once, may come again, and does not come for ever"

message Knock kept

process Guest[2]:
    on start:
        send Knock to Door

process Door:
    var knocks: 0..2 = 0
    var odd: bool = false
    var changed: bool = false
    var recovered: bool = false
    durable var heard: bool = false

    on 2 Knock:
        knocks = min(knocks + 1, 2), odd = not odd, changed = true, heard = true

    on recover:
        recovered = true

    fair action rest when changed:
        changed = false

eventually once: Door.knocks > 0
progress after_a_crash: Door.recovered ~> Door.heard
eventually twice: Door.knocks == 2
eventually always calm: not Door.changed
reachable thrice: Door.knocks == 2 and Door.odd

check comes: only = {once, calm, thrice} expect holds
check need_not_repeat: only = twice expect violates twice
check lost: network.loss = 1, only = once expect violates once
check down: faults.crash.Door = 1, faults.recover.Door = 1, only = {thrice} expect holds
check cut_after_the_send: network.cut = 1, only = once expect violates once
check tally_lost: faults.crash.Door = 1, faults.recover.Door = 1 expect violates after_a_crash
