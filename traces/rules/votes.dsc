event vote = "voted for {candidate}"
event won = "won the election"

# A node votes for one candidate per term.
rule one_vote: forall a, b in vote: a.node == b.node and a.term == b.term implies a.candidate == b.candidate

# The winner has the votes of two nodes in its term.
rule majority:
    forall w in won: len({v.node for v in vote if v.term == w.term and v.candidate == w.node and v -> w}) >= 2
