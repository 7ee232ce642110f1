protocol Strong "a strongly fair handler gets its turn"
process Worker:
    clock physical
    var served: time? = none
    timer poll = 1s
    on start:
        start poll
    on timeout poll:
        start poll
    strong fair on timeout poll:
        served = now
eventually serves: Worker.served != none
check plain: expect holds
