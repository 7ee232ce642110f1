protocol PausedPoll "a timeout that waits for a pause to end is handled at a later reading"
process Node:
    clock monotonic drift 0.01
    var began: time? = none
    var n: 0..2 = 0
    timer sleep = 1s
    on start:
        began = now
        start sleep
    on timeout sleep:
        n += 1
        assert now - began <= 2s
        if n < 2:
            start sleep
faults:
    pause up to 1 of Node for 0..500ms
check paused: expect violates assertion
check plain: faults.pause = 0 expect holds
