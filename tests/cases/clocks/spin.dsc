protocol Spin "a generator waits for its clock to move on"
process Generator:
    clock physical offset 5ms
    var last: time = 0
    var issued: bool = false
    on start:
        last = now
    fair action look when not issued:
        if now > last:
            issued = true
eventually issues: Generator.issued
final: true
check plain: expect holds
