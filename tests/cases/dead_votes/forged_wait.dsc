protocol ForgedWait "an idle message that needs a forged signature stays in flight"

message Vote, Proof

process Voter[1]:
    var voted: bool = false

    action vote when not voted:
        voted = true
        send Vote to Judge

process Judge:
    on start:
        send Proof to Judge

    on Vote from v in Voter:
        pass

    on Proof from j in Judge:
        require all(signed(Vote, v) for v in Voter)

faults:
    byzantine up to 1 of Voter

check c: expect deadlock
