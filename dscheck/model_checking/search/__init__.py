"""Explicit-state search in Python, and the queries, results and resource limits that all engines share.

The search works on any `Stepper`, which gives the successors of a state.

A general temporal formula is checked after the search, on the recorded graph, because a monitor in the state would
multiply the states of all other properties. The search records the truth of the formula's conditions in each state. The
search for fair cycles then runs on the product with the `automaton` of its negation, whose transitions the C runtime
asks for as it needs them. A formula that is equivalent to a simple property, such as `P ~> Q`, needs no product; see
`model.plain_liveness`. The search sees the simple property, and its counterexample is confirmed and explained by the
formula as written.
"""
