protocol StampedResend "a vote is sent again only until a stored time"

message Vote kept

process Voter:
    clock physical
    var closes: time? = none

    on start:
        closes = now + 3

    fair action vote when now < closes:
        send Vote to Judge

process Judge:
    var done: bool = false
    var won: bool = false
    timer patience = 5

    on start:
        start patience

    on timeout patience:
        done = true

    on Vote when not done:
        done = true, won = true

final: Judge.won
check small: expect deadlock
