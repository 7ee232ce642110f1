protocol MarkedReply "a redelivery that only repeats a dead reply is not marked"

message Ask kept, Vote kept

process Voter:
    on Ask:
        send Vote to Judge

process Judge:
    var done: bool = false
    var won: bool = false

    on start:
        send Ask to Voter

    action give_up when not done:
        done = true

    on 1 Vote when not done:
        done = true, won = true

eventually wins: Judge.won
final: true

check c: expect violates wins
