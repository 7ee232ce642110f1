protocol ScenarioVotes "a scenario ends with votes of which some are dead"

message Vote(r: 0..2) kept

process Voter[2]:
    var round: 0..2 = 0
    timer tick = 2..3

    action vote when round < 2 and not running(tick):
        send Vote(round) to Leader
        round += 1
        start tick

    on timeout tick:
        pass

process Leader:
    var round: 0..2 = 0

    on 2 Vote(r) when r == round:
        round += 1

invariant behind: forall v in Voter: Leader.round <= v.round
reachable done: Leader.round == 2
final: true

scenario voted:
    Voter[0] vote

check later: from voted expect holds
check pruned: constraint Leader.round < 2 expect holds
