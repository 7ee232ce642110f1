"""Checks the rules of a rule file on a trace, in every order in which its events may have happened.

A log seldom orders all its events, so a formula has three values: true in every order, false in every order, or
undecided. Take a rule which demands that each `won` follows a `voted` of the same term:

    forall w in won: exists v in voted: v.term == w.term and v -> w

It is accepted if each win has a vote that is known to precede it, and rejected if some win has no vote that may. If the
only vote is on another node and has the same timestamp, either may have come first, and the result is unknown.

`language.rules` has already turned the rule into terms, and `logs.templates` the lines into events. The modules here do
three jobs, and within each job the first is the one to read first:

- *Evaluating:* `bounds` defines the three-valued `Truth`, and `columns` holds the events. `evaluation` computes a term
  for many bindings at once, with `aggregates`, `ordering` and `trees`. `ties` tries the orders of a few tied events.
- *Deciding:* `checker` evaluates the negation of each claim, and weighs the result against the doubts about the log.
  `absent_strings`, `unclear_nodes` and `undecided` are among the modules that supply these.
- *Explaining:* `explanation` follows the rule's syntax to the failing part, with `operands`, `nearest_events` and
  `witnesses`.

A change must keep these invariants:

- `Truth.sure` and `Truth.possible` enclose the value in every order that extends the known one, and so do `Bounds`.
  Wider bounds only cause an unknown result, but bounds that are too narrow cause a wrong verdict.
- The result for a block of events holds for each event in it, since a quantifier skips the blocks that it can decide.
- A rejection must also hold if events of the relevant kinds are missing, whenever the log has a gap or an unread line.
- An acceptance needs a violation that is impossible in every order, and no doubt about the events that the rule reads.
"""
