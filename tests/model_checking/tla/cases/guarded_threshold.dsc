protocol GuardedThreshold

const LEAST = 1

message Vote(v: bool) kept

process Replica[2]:
    var needed: 0..2 = 2
    var voted: bool = false

    action vote when not voted:
        voted = true
        send Vote(true) to Replica

    on needed Vote(v) when v and 2 / (needed + 1) >= 0:
        require needed >= LEAST
        needed = max(0, needed - 1)

final: true

check guarded: expect holds
check unguarded: LEAST = 0 expect violates range
