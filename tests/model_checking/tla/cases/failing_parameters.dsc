protocol FailingParameters "A fair action whose parameters cannot be evaluated is enabled, so no fair run ignores it"

const SECOND = false

process Node:
    var sizes: list[0..1, 1] = []
    var flag: bool = false
    var done: bool = false

    action flip:
        flag = not flag

    fair action first(x in 0..(0 if SECOND else sizes[0])) when not SECOND:
        done = true

    strong fair action second(x in 0..1, y in 0..(sizes[0] if SECOND and flag and x == 1 else 0)) when false:
        done = true

invariant unbreakable: true
eventually ends: Node.done
eventually always rests: not Node.flag

check weakly: expect violates unbreakable
check strongly: SECOND = true expect violates unbreakable
