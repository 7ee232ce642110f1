"""The steps of one process as z3 terms, in a local state that is not known.

Whatever has no translation is an uninterpreted function of all that it depends on. The reference semantics is one
interpretation of these functions, so a formula without a model has no real counterexample either.
"""
