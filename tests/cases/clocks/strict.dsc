protocol Strict "a touch just before 3 postpones the end to just before 8"
process Session:
    clock monotonic
    var began: time? = none
    var open: bool = true
    timer idle = 5
    timer life = 20
    on start:
        began = now
        start life
        start idle
    action touch when open and now - began < 3:
        start idle
    on timeout idle:
        open = false
    on timeout life:
        open = false
progress closes: Session.open ~> not Session.open within 7
final: true
check plain: expect violates closes
check later: within.closes = 8 expect holds
