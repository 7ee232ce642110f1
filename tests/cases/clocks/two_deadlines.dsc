protocol TwoDeadlines "no observer holds time back for another, and `until` ends the wait"
process Node:
    clock physical offset 1
    var done: bool = false
    timer t
    on start:
        start t until now + 5
    on timeout t:
        done = true
progress late: true ~> Node.done within 6
progress early: true ~> Node.done within 2
check both: expect violates late
check enough: within.late = 7, only = {late} expect holds
