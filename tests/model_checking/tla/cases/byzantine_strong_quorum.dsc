protocol Interloper "A Byzantine vote satisfies strong fairness, even while the honest vote is not accepted"

message Vote(is_true: bool) kept

process Voter[2]:
    on start:
        send Vote(true) to Leader

process Leader:
    var open: bool = false
    var won: bool = false

    fair action swing when not won:
        open = not open

    strong fair on 1 Vote(each is_true) from Q when forall q in Q: is_true[q] == open:
        won = won or open

faults:
    byzantine up to 1 of Voter

eventually wins: Leader.won
final: true

check lying: expect violates wins
check honestly: faults.byzantine = 0 expect holds
