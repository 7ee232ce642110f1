protocol StoredDeadline
# polls every 100 on the same clock; gives up once 300 have elapsed
process A:
    clock monotonic drift 0.01
    var give_up_at: time? = none
    var n: 0..9 = 0
    timer t = 100
    on start:
        give_up_at = now + 300
        start t
    on timeout t:
        n += 1
        if now < give_up_at:
            start t
const M = 3
invariant tries: A.n <= M
check c: expect holds
