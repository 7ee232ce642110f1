"""Invariant inference: finds clauses that are inductive for small instances, as candidates for every size.

`grounding` and `instance` ground the obligations for one size, `samples` simulates that instance, `separators`
finds clauses that separate a bad state from the samples, and `learning` drives the loop.
"""
