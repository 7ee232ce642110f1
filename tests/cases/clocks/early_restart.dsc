protocol EarlyRestart "a timer that is restarted before it expires is not anchored at that expiry"
process Node:
    clock monotonic drift 0.1
    var began: time? = none
    var restarted: bool = false
    var early: bool = false
    timer t = 10
    on start:
        began = now
        start t
    action restart when running(t) and not restarted:
        restarted = true
        start t
    on timeout t:
        early = restarted and now - began < 15
reachable ends_early: Node.early
check plain: expect holds
