"""Checks the rules of a rule file on a trace, in every order in which its events may have happened.

A log seldom orders all its events, so a formula has three values: true in every order, false in every order, or
undecided. Take a rule which demands that each `won` follows a `voted` of the same term:

    forall w in won: exists v in voted: v.term == w.term and v -> w

It is accepted if each win has a vote that is known to precede it, and rejected if some win has no vote that may. If the
only vote is on another node and has the same timestamp, either may have come first, and the result is unknown.

`language.rules` has already turned the rule into terms, and `logs.templates` the lines into events. Read in this order:

- `checker` decides each claim of a rule in every reading of the log, and `claim_check` decides it in one.
- `evaluating` computes the value of the claim's negation.
- `doubting` finds the reasons not to trust that value, and builds the other readings.
- `explaining` describes a claim that fails or may fail. It neither imports `doubting`, nor does that import it.
- `log_facts` has what the reader knows beyond the events.

A change must keep these invariants:

- `Truth.sure` and `Truth.possible` enclose the value in every order that extends the known one, and so do `Bounds`.
  Wider bounds only cause an unknown result, but bounds that are too narrow cause a wrong verdict.
- The result for a block of events holds for each event in it, since a quantifier skips the blocks that it can decide.
- A rejection must also hold if events of the relevant kinds are missing, whenever the log has a gap or an unread line.
- An acceptance needs a violation that is impossible in every order, and no doubt about the events that the rule reads.
"""
