protocol GiveUp "a client retries each second, and forgets to unlock when it gives up"
const LIMIT = 3s
const UNLOCKS = false
process Client:
    clock monotonic drift 0.01
    var began: time? = none
    var locked: bool = true
    var failed: bool = false
    timer retry = 1s
    on start:
        began = now
        start retry
    on timeout retry:
        if now - began > LIMIT:
            failed = true, locked = not UNLOCKS
        else:
            start retry
invariant released: Client.failed implies not Client.locked
check plain: expect violates released
check unlocks: UNLOCKS = true expect holds
