protocol DueStep "with due marks only refused votes are removed, so a step property may forbid stuttering"

message Vote(t: 0..1) kept

process Voter[2]:
    on start:
        send Vote(0) to Judge

process Judge:
    var term: 0..1 = 0

    on Vote(t) when t >= term:
        term = 1

step moves: Judge.term != old(Judge.term)
final: Judge.term == 1

check c: expect holds
