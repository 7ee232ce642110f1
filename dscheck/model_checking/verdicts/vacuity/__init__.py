"""Warnings that a property holds for the wrong reason, and the additional searches that find them.

One mechanism finds them all. A `final:` condition tests nothing if no run ends, nor does a `forall` if its set is
always empty. So `implicit_premises` gives them the premises "the run has ended" and "the set has an element", which
engines and reductions track like the left side of an implication.
"""
