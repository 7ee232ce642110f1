"""Lowers what a check must decide. Start with `properties`, which handles each selected property by its kind.

It delegates to `liveness`, `within` and `refinement`. `quiescence` defines when a system has come to rest, and
`antecedents` finds the conditions that reveal a vacuous pass. The monitor of `linearizable` is in `bodies`, since
statements update it.
"""
