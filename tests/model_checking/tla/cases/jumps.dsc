protocol Jumps "`break`, `continue` and parallel assignment, in steps and in a function"

process Node[2]:
    var idle = true

process Worker:
    var load: map[Node, 0..2] = {q: 0 for q in Node}
    var a: 0..3 = 0
    var b: 0..3 = 1
    var busy = false

    def below(limit):
        var total = 0
        for i in 0..3:
            if i == limit:
                break
            total += i
        return total

    action raise(q in Node) when load[q] < 2:
        load[q] += 1

    action swap:
        a, b = b, (a + b) % 4

    action count:
        var n = 0
        for i in 0..2, j in 0..1:
            if i == a:
                if b == 1:
                    continue
                n += 1
            if j == b:
                break
            n += 1
        a = n % 4

    action search:
        for q in Node:
            let own = load[q]
            if own == 0:
                continue
            if 2 / own == 1:
                busy = true
                break

invariant loaded: Worker.busy implies exists q in Node: Worker.load[q] == 2 and q.idle
invariant small: Worker.below(Worker.a) <= 3
final: true

check all: expect holds
