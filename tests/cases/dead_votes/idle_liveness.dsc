protocol IdleLiveness "an idle delivery is a step, even in a check without due marks"

message Vote(t: 0..1) kept

process Voter:
    on start:
        send Vote(0) to Judge

process Judge:
    var term: 0..1 = 0

    on Vote(t):
        term = 1

always reachable first: Judge.term == 0
final: true

check c: expect violates first
