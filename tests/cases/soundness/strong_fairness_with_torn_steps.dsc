# A step that a crash interrupts counts as taken, so strong fairness does not force a complete one.
protocol CrashLoop

const STEP = 0

message Save kept
message Vote kept

process Node:
    durable var saved: bool = false
    timer flush

    on start:
        send Save to self
        send Vote to self
        start flush

    on recover:
        send Save to self
        send Vote to self
        start flush

    strong fair on Save when STEP == 0:
        saved = true

    strong fair action save when STEP == 1:
        saved = true

    strong fair on timeout flush when STEP == 2:
        saved = true

    strong fair on 1 Vote when STEP == 3:
        saved = true

faults:
    down up to 1 of Node
    torn

progress saves: (always eventually up(Node)) implies eventually Node.saved
final: true

check handler: expect violates saves
check of_action: STEP = 1 expect violates saves
check of_timeout: STEP = 2 expect violates saves
check of_quorum: STEP = 3 expect violates saves
check atomic: faults.torn = false expect holds
