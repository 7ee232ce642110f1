protocol Fairness "Parameters that depend on the state, and fair steps that may change nothing"

process Counter:
    var level: 0..2 = 0
    var served: set[0..3] = {}
    var flipped: bool = false

    fair action climb when level < 2:
        level += 1

    fair action serve(item in 0..level + 1) when item not in served:
        served += {item}

    fair action flip when not flipped:
        choose outcome in bool:
            flipped = outcome

eventually all_served: 2 * len(Counter.served) == 8
eventually flips: Counter.flipped
final: true

check all: expect violates flips
