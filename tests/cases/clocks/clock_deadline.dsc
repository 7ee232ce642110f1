protocol Sweeper "an idle entry is removed, unless the sweep itself touches it"

const TOUCH = false

process Cache:
    clock monotonic
    var used: time? = none
    timer sweep = 4s

    on start:
        used = now
        start sweep

    on timeout sweep:
        if now - used > 10s:
            used = none
        else:
            if TOUCH:
                used = now
            start sweep

progress removed: Cache.used != none ~> Cache.used == none within 12s

check plain: expect holds
check touching: TOUCH = true expect violates removed
