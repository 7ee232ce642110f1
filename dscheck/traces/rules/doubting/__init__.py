"""Finds the reasons why the value of a claim may not be the truth about the run.

A claim can hold because a string is misspelt, or fail because a timestamp has no fraction. A module here either names
such a weakness, or builds another reading of the log in which the claim is decided again.

- `claim_doubts` collects the weaknesses of one claim, with `absent_fields`, `absent_strings`, `event_inventory` and
  `undecided`. `vacuity` examines an acceptance, and `parallel_tests` and `replayed_claims` the logs of test suites.
- `readings` builds the other readings. `unclear_nodes` tries the nodes that a value may stand for, and
  `phrase_choices`, with `compared_fields`, the places where a capture may end.
"""
