protocol Pollers "three workers poll a server until it is ready"

const RETRY = true

message Poll, Status(ready: bool)

process Server:
    var ready: bool = false
    timer warm_up = 30s

    on start:
        start warm_up

    on timeout warm_up:
        ready = true

    on Poll from w:
        send Status(ready) to w

process Worker[3]:
    var working: bool = false
    timer poll = 1s

    on start:
        start poll

    on timeout poll:
        send Poll to Server

    on Status(ready):
        working = ready
        if not ready and RETRY:
            start poll

network:
    delay 1ms..100ms

progress all_start: Server.ready ~> (forall w in Worker: w.working)

check plain: expect holds
check once: RETRY = false expect violates all_start
