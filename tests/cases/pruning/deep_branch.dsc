protocol DeepBranch "the hull fails, and one branch needs a long run that no random walk takes"

const DEPTH = 60

process Node:
    var has_begun: bool = false
    timer alarm
    timer opens = 4
    timer closes = 6

    action begin(is_short in {true, false}) when not has_begun:
        has_begun = true
        start alarm for 1 if is_short else 9
        start opens
        start closes

    on timeout opens:
        pass

    on timeout closes:
        pass

    on timeout alarm:
        assert running(opens) or not running(closes)

process Counter:
    var streak: 0..DEPTH = 0
    var last: 0..39 = 0
    var is_full: bool = false

    action succeed when not is_full:
        if streak == DEPTH:
            is_full = true
        else:
            streak += 1

    action fail(code in 0..39) when streak == 1:
        streak = 0, last = code

    action reset when streak > 1:
        streak = 0

final: true
check c: expect holds
