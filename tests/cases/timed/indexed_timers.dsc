protocol IndexedTimers "a failure detector with one timer for each peer"

const TIMEOUT = 4

message Beat

process Peer[2]:
    timer beat = 2

    on start:
        start beat

    on timeout beat:
        send Beat to Monitor
        start beat

process Monitor:
    var suspects: set[Peer] = {}
    timer watch[Peer] = TIMEOUT

    on start:
        for p in Peer:
            start watch[p]

    on Beat from p:
        start watch[p]

    on timeout watch[p]:
        suspects += {p}

network:
    delay 0..1

faults:
    crash up to 1 of Peer

final: false
invariant accurate: forall p in Monitor.suspects: crashed(p)
invariant watched: forall p in Peer: running(Monitor.watch[p]) or p in Monitor.suspects
progress complete for p in Peer: crashed(p) ~> p in Monitor.suspects
progress soon for p in Peer: crashed(p) ~> p in Monitor.suspects within 5
eventually suspicious: Monitor.suspects != {}

check enough: only = {accurate, watched, soon} expect holds
check detects: only = complete expect holds
check tie: TIMEOUT = 3, only = accurate expect violates accurate
check sooner: within.soon = 4, only = soon expect violates soon
check renewed: only = suspicious expect violates suspicious
