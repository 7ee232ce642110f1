protocol HealedMarks "a heal clears the mark of a redelivered vote that has died meanwhile"

message Vote kept

process Voter:
    var again: bool = false

    on start:
        send Vote to Judge

    action resend when not again:
        again = true
        send Vote to Judge

process Judge:
    var runs: 0..2 = 0

    on 1 Vote when runs < 2:
        runs += 1

network:
    cut up to 1
    heal up to 1

eventually twice: Judge.runs == 2
final: true

check c: expect violates twice
