protocol Race "A random walk on a square, with (SIDE + 1) ** 2 - 1 states"

const SIDE = 1000
const BACK = 0      # the weight of a step back, which makes cycles
const CHOICE = 0    # by how much the scheduler may favour x

process P:
    var x: 0..SIDE = 0
    var y: 0..SIDE = 0

    fair action move(help in 0..CHOICE) when x < SIDE and y < SIDE:
        choose way in {0: 100 + help, 1: 100, 2: BACK} by chance:
            if way == 0:
                x += 1
            elif way == 1:
                y += 1
            else:
                x = max(0, x - 1)

chance wins: P.x == SIDE
final: true
