# Weights that were written with equal keys make the choice fail, also if `for` or `choose` takes them from a collection.
protocol WeightsFromACollection

const KEY = 1 in 1..3
const LOOP = true

process Die:
    var side: 0..3 = 0

    def roll(weights):
        choose s in weights by chance:
            side = s

    fair action throw when side == 0:
        if LOOP:
            for weights in [{1: 1, 2: 1, KEY: 1}]:
                roll(weights)
        else:
            choose weights in {{1: 1, 2: 1, KEY: 1}}:
                roll(weights)

chance two: Die.side == 2

final: true

check in_a_loop: expect violates choice in 1 steps
check in_a_choice: LOOP = false expect violates choice in 1 steps
check distinct: KEY = 3 expect chance two == 1/3
