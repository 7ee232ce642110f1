protocol SaidBySignature "`said` records the Byzantine signatures that a guard needed, and no others"

message Vote(v: 0..1) kept, Claim(v: 0..1) kept

process Voter[2]:
    var voted: bool = false

    action vote(v in 0..1) when not voted:
        voted = true
        send Vote(v) to Archive

process Archive:
    on start:
        send Claim(0) to Judge
        send Claim(1) to Judge

    on Vote(v) when false:
        pass

process Judge:
    var accepted: set[0..1] = {}

    on Claim(v) from a in Archive when any(signed(Vote(v), q) for q in Voter):
        accepted += {v}

faults:
    byzantine up to 1 of Voter

invariant recorded: forall v in Judge.accepted: exists q in Voter: said(Vote(v), q)
invariant needed: forall v in 0..1: forall q in Voter: said(Vote(v), q) implies honest(q) or v in Judge.accepted
final: true

check one_faulty: expect holds
