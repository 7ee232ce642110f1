"""Linearizability and sequential consistency: the searches, their special cases, and their explanations.

`prepare` in `checks.histories` pairs calls and results into an `OperationTable`, picks the model, such as a register,
and splits the operations by object. `decide` in `checker` then tries a brief native search (unless the history is
tiny), polynomial special cases, and the full search. Python interprets each distinct operation once for the runtime,
and its own search remains the fallback and the oracle.
"""
