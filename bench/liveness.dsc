protocol LockAndWork "Clients request a lock repeatedly, and do local work in between"

const N = 3 in 1..8
const WORK = 3 in 1..100

message Request, Grant, Release

process Coordinator:
    var holder: Client? = none
    var queue: list[Client, N] = []

    on Request from c:
        if holder == none:
            holder = c
            send Grant to c
        else:
            queue += [c]

    on Release:
        if queue == []:
            holder = none
        else:
            holder = queue[0]
            send Grant to holder
            queue = [c for c in queue if c != holder]

process Client[N]:
    var place: idle | waiting | section = idle
    var done: 0..WORK = 0

    fair action request when place == idle:
        place = waiting
        send Request to Coordinator

    on Grant when place == waiting:
        place = section

    strong fair action leave when place == section:
        place = idle
        send Release to Coordinator

    action work when place == idle:
        if done < WORK:
            done += 1
        else:
            done = 0

network:
    order fifo

invariant mutex: count(c in Client if c.place == section) <= 1
progress served for c in Client: c.place == waiting ~> c.place == section
always eventually idle for c in Client: c.place == idle
final: true

check lock: expect holds
