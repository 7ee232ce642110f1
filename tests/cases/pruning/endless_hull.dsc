protocol EndlessHull "only the pruned hull reaches an endless counter"

process Node:
    var mode: none_yet | short | long = none_yet
    var has_begun: bool = false
    var is_between: bool = false
    var retries: 0..1000000000 = 0
    timer alarm
    timer opens = 4
    timer closes = 6

    action begin(is_short in {true, false}) when not has_begun:
        has_begun = true, mode = short if is_short else long
        start alarm for 1 if is_short else 9
        start opens
        start closes

    action retry when is_between or retries == 0:
        retries += 1

    on timeout opens:
        pass

    on timeout closes:
        pass

    on timeout alarm:
        is_between = not running(opens) and running(closes)

process Ticker:
    timer fast = 11
    timer slow = 13

    on start:
        start fast
        start slow

    on timeout fast:
        start fast

    on timeout slow:
        start slow

process Worker[2] ordered:
    var count: 0..6 = 0

    action work when count < 6:
        count += 1

check c: expect holds
