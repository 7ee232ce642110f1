protocol StampedDelivery "a stamped message arrives while its sender keeps working"
const SENDS = true
message Hello(at: time)
process Sender:
    clock physical
    var busy_since: time? = none
    timer work = 1s
    on start:
        if SENDS:
            send Hello(now) to Receiver
        start work
    on timeout work:
        busy_since = now if busy_since == none else none
        start work
process Receiver:
    var greeted: time? = none
    on Hello(at):
        greeted = at
eventually arrives: Receiver.greeted != none
check plain: expect holds
check silent: SENDS = false expect violates arrives
