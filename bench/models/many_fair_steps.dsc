protocol SymmetricLiveness "every node gets the one chosen value"

const N = 5

enum Value = x | y | z

shared var chosen: Value? = none

process Node[N]:
    var got: Value? = none

    action offer(v in Value) when chosen == none:
        chosen = v

    fair action take when chosen != none and got == none:
        got = chosen

progress total for p in Node, v in Value: chosen == v ~> p.got == v
final: true

check all: expect holds
