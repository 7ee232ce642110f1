"""Doubts that a property holds for the wrong reason, and the additional searches that find them.

The modules only attach doubts and warnings to a result; `results.verdict.apply_doubts` changes the verdict. What the
constants of a check switch off gets neither: see `switches`.

Most doubts are premises that are never true. A `final:` condition tests nothing if no run ends, nor does a `forall` if
its set is always empty. So `implicit_premises` gives them the premises "the run has ended" and "the set has an
element", which engines and reductions track like the left side of an implication.
"""
