protocol TimerOrder "on one drifting clock, a timer does not overtake an equal one that started earlier"

process Node:
    clock drift 0.5
    var overtaken: bool = false
    var rounds: 0..2 = 0
    timer early = 2
    timer late = 2
    timer probe = 1

    action begin when rounds < 2 and not running(probe):
        rounds += 1
        start early
        start late

    on timeout early:
        pass

    on timeout late:
        start probe

    on timeout probe:
        overtaken = running(early)

invariant in_order: not Node.overtaken

check equal: expect holds
check shorter: timers.late = 1 expect violates in_order
