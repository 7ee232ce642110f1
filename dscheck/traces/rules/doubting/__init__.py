"""Finds the reasons why the value of a claim may not be the truth about the run.

A claim can hold because a string is misspelt, or fail because the reader has guessed a node. A module here either names
such a weakness, or builds another reading of the log in which the claim is decided again.

- Weaknesses: `absent_fields`, `absent_strings`, `parallel_tests`, `replayed_claims` and `undecided`.
- Other readings: `export_views`, `guessed_nodes`, `unclear_nodes`, and `phrase_choices` with `compared_fields`.
"""
