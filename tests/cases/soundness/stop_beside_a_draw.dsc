# Only the paths that stop a timer discharge its fairness, also in a step with a probabilistic choice.
protocol StopBesideADraw

const ALWAYS = false

process Node:
    var has_fired: bool = false
    var coin: bool = false
    timer watchdog

    on start:
        start watchdog

    on timeout watchdog:
        has_fired = true

    fair action toss:
        choose side in bool by chance:
            coin = side
        if has_fired or ALWAYS and coin:
            stop watchdog
            start watchdog

eventually fires: Node.has_fired
chance likely: Node.has_fired

check never_stopped: only = fires expect holds
check stopped: ALWAYS = true, only = fires expect violates fires
check weighted: only = likely expect holds
