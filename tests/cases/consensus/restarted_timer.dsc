protocol RestartedTimer "a step that stops a timer discharges its fairness, on exactly the paths that stop it"

const WAY = 0 in 0..5

process Node:
    timer deadline
    var expired: bool = false
    var restarts: 0..1 = 0

    on start:
        start deadline

    action always when WAY == 0:
        stop deadline
        start deadline

    action never_stops when WAY == 1:
        start deadline

    action once when WAY == 2:
        choose stops in {false, true}:
            if stops and restarts == 0:
                restarts = 1
                stop deadline
        start deadline

    action by_choice when WAY == 3:
        choose stops in {false, true}:
            if stops:
                stop deadline
        start deadline

    action in_a_loop when WAY >= 4:
        for n in 4..5:
            start deadline
            if n == WAY + restarts and restarts == 0:
                stop deadline
        if not running(deadline):
            restarts = 1
            start deadline

    on timeout deadline:
        expired = true

eventually expires: Node.expired
final: true

check stopped: expect violates expires
check only_started: WAY = 1 expect holds
check stopped_once: WAY = 2 expect holds
check stopped_by_choice: WAY = 3 expect violates expires
check started_by_the_next_iteration: WAY = 4 expect violates expires
check stopped_once_in_a_loop: WAY = 5 expect holds
