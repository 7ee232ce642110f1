protocol TimedResend "after a timeout, sending a refused vote again is a futile retry"

message Vote kept

process Voter[2]:
    fair action vote:
        send Vote to Judge

process Judge:
    var done: bool = false
    var won: bool = false
    timer patience = 5

    on start:
        start patience

    on timeout patience:
        done = true

    on 2 Vote when not done:
        done = true, won = true

final: Judge.won
check small: expect deadlock
