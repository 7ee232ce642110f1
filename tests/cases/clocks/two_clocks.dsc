protocol TwoClocks "a timer is not anchored at the time of another clock"
message Tick
process Fast:
    clock monotonic drift 0.1
    var began: time? = none
    var ticks: 0..3 = 0
    timer t = 10
    on start:
        began = now
        start t
    on timeout t:
        ticks += 1
        if now - began < 30:
            start t
        if ticks == 1:
            send Tick to Slow
process Slow:
    clock monotonic drift 0.1
    var since: time? = none
    var done: bool = false
    timer t = 10
    on Tick:
        since = now
        start t
    on timeout t:
        done = true
network:
    delay 0
reachable apart: Fast.ticks == 2 and Slow.now - Slow.since < 9
final: true
check plain: expect holds
