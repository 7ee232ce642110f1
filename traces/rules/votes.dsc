event vote = "voted for {candidate}"
event won = "won the election"

rule one_vote: forall a, b in vote: a.node == b.node and a.term == b.term implies a.candidate == b.candidate
rule majority:
    forall w in won: len({v.node for v in vote if v.term == w.term and v.candidate == w.node and v -> w}) >= 2
