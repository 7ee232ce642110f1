protocol FutileRetry "ghost code, an undone assignment and a long chain of replies give a retry no effect"

const GHOST = false
const UNDONE = false
const CHAIN = false

message Ask kept, First kept, Second kept, Third kept, Fourth kept

ghost var parity: bool = false

process Client:
    var busy: bool = false

    fair action retry:
        if UNDONE:
            busy = true
        send Ask to Server
        if GHOST:
            parity = not parity
        busy = false

    on First:
        send Second to Server

    on Third:
        send Fourth to Server

process Server:
    ghost var odd: bool = false

    on Ask:
        if GHOST:
            odd = not odd
        if CHAIN:
            send First to Client

    on Second:
        send Third to Client

    on Fourth:
        pass

final: false

check plain: expect deadlock in 2 steps
check ghosts: GHOST = true expect deadlock in 2 steps
check undone: UNDONE = true expect deadlock in 2 steps
check chain: CHAIN = true expect deadlock in 6 steps
