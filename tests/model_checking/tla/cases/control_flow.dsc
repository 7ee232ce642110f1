protocol ControlFlow "Choices inside loops and branches, early returns, and the order of iteration"

enum Colour = red | green | blue

record Entry(colour: Colour, weight: 0..2?)

process Worker:
    var total: 0..9 = 0
    var seen: list[Colour, 3] = []
    var entries: set[Entry] = {Entry(red, 1), Entry(red, none), Entry(blue, 2)}
    var rounds: 0..2 = 0

    def add(limit):
        if total > limit:
            return
        elif total == limit:
            choose extra in {0, 1}:
                total += extra
        total += 1

    action work when rounds < 2:
        rounds += 1
        for index in 1..2:
            choose amount in 0..index:
                total += amount
        add(2)
        add(total)
        seen = [entry.colour for entry in entries if entry.weight != rounds]

    action divide(divisor in -2..1) when rounds == 2:
        total = (total / divisor) % 4 - total % divisor

reachable ordered: Worker.seen == [blue, red]
invariant light: exists entry in Worker.entries: entry.weight > 1
step grows: Worker.total > old(Worker.total)
invariant bounded: Worker.rounds <= 2
final: true

# Waiting for a violation that never comes makes the search complete.
check all: expect violates bounded
