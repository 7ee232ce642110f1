protocol ScenarioTimes "a scenario ends with stored times that are dead later"

process Node:
    clock monotonic drift 0.1
    var phase: idle | asking | holding = idle
    var asked_at: time? = none
    var logged_at: time? = none
    var held_at: time? = none
    var is_late: bool = false
    timer poll = 2..4

    action ask when phase == idle:
        phase = asking, asked_at = now, logged_at = now + 1
        start poll

    on timeout poll when phase == asking:
        is_late = now - asked_at > 5
        phase = holding, held_at = now
        start poll

    on timeout poll when phase == holding:
        is_late = now - held_at > 5
        phase = idle

invariant prompt: not Node.is_late

scenario asked:
    Node ask

check later: from asked expect holds
check pruned: constraint Node.phase != holding or Node.logged_at != none expect holds
