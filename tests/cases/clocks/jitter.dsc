protocol Jitter "no timer with a range is anchored, so only the search at drift 0 finds the bug"
process Client:
    clock monotonic drift 0.01
    var began: time? = none
    var failed: bool = false
    timer retry = 900ms..1s
    on start:
        began = now
        start retry
    on timeout retry:
        if now - began > 3s:
            failed = true
        else:
            start retry
invariant succeeds: not Client.failed
check plain: expect violates succeeds
