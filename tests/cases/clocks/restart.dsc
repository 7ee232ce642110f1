protocol Restart "a timer that is restarted before or after it expires is not anchored at that expiry"
process Node:
    clock monotonic drift 0.1
    var began: time? = none
    var restarted: bool = false
    var early: bool = false
    var late: bool = false
    timer t = 10
    on start:
        began = now
        start t
    action restart when not restarted:
        restarted = true
        start t
    on timeout t:
        early = restarted and now - began < 15
        late = now - began > 30
reachable ends_early: Node.early
reachable ends_late: Node.late
check plain: expect holds
