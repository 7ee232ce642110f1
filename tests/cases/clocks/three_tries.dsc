protocol ThreeTries
# polls every 100 on the same clock; gives up once 300 have elapsed
process A:
    clock monotonic drift 0.01
    var began: time? = none
    var n: 0..9 = 0
    timer t = 100
    on start:
        began = now
        start t
    on timeout t:
        n += 1
        if now - began < 300:
            start t
const M = 3
invariant tries: A.n <= M
check plain: expect holds
check fewer: M = 2 expect violates tries
