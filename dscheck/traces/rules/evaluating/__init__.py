"""Computes the value of a rule's term in one reading of a log, in every order that extends the known one.

Read `bounds` first, which defines the three-valued `Truth`, then `columns`, which holds the events, and `evaluation`.

- `aggregates`, `neighbours`, `ordering` and `stops` evaluate single forms, on the blocks of events in `trees`.
- `values`, `dates`, `levels`, `node_aliases` and `node_numbers` say which logged values are equal.
- `ties` tries the orders of a few tied events, and `shared_outputs` orders them by their lines.
- `irreparable` derives the term that says whether a violation outlasts all further lines.
- `parts` evaluates a piece of a rule's text, so that a message can name it.
- `claim_terms` answers simple questions about a claim's terms.

A new form of the rule language belongs here. Whether the log can be trusted is the concern of `doubting`.
"""
