protocol IndexedUntil "replies die when their entry of a timer stops, on a clock that may be set back"

message Ask, Ack

ghost var acks: 0..2 = 0

process Primary:
    clock physical offset 1
    var late: set[Replica] = {}
    var began: time? = none
    timer deadline[Replica]

    on start:
        began = now
        for r in Replica:
            send Ask to r
            start deadline[r] until began + 5

    on Ack from r:
        if running(deadline[r]):
            stop deadline[r]
            acks += 1

    on timeout deadline[r]:
        late += {r}

process Replica[2]:
    on Ask:
        send Ack to Primary

network:
    delay 1..3

faults:
    clock back up to 1 of Primary

reachable mixed: acks == 1 and len(Primary.late) == 1
reachable all_late: len(Primary.late) == 2 and quiet
invariant counted: acks + len(Primary.late) <= 2

check unordered: expect holds
check fifo: network.order = fifo, network.duplicate = 1, faults.clock_back = 0 expect holds
