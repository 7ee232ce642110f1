protocol PrunedQuiet "a futile retry does not disturb quiet in a state that a constraint prunes"

message Vote kept

process Voter[2]:
    fair action vote:
        send Vote to Judge

process Judge:
    var done: bool = false
    var won: bool = false

    action give_up when not done:
        done = true

    on 2 Vote when not done:
        done = true, won = true

invariant settled: quiet implies Judge.won
final: true

check c: constraint not Judge.done expect violates settled in 3 steps
