protocol Takeover "a standby takes over once the lease has run out"
const BROKEN = false
process Standby:
    clock monotonic drift 0.01
    var seen: time? = none
    var leads: bool = false
    timer poll = 100
    on start:
        seen = now
        start poll
    on timeout poll:
        if now - seen > 250 and not BROKEN:
            leads = true
        start poll
eventually takes_over: Standby.leads
check plain: expect holds
check broken: BROKEN = true expect violates takes_over
