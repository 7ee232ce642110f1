"""State space reductions, and the mapping of their counterexamples back to the original system.

They share one `interface`: analyse the system, transform it, and translate the result back, which may take another
search. Symmetry, partial-order reduction, ranks and zone merging need support from the engine. The others add effects
to the rules. `progress_proofs` turns liveness into safety where all runs end, so that more reductions apply.

*Dead messages*, which can have no more effect, are guessed from random runs, and the search checks the guess. *Dead
votes* are their counterpart among the messages that stay in a mailbox, such as the votes of a finished round. The
runtime caches the effect of each step, with the variables that the step reads as the key. A broadcast that tested
whether each vote is dead would read every receiver's variables, and so almost always miss that cache. So the step sends
all votes, and runtime/c/program/dead_votes.c removes the dead ones afterwards.

Two reductions merge states that behave differently. *Ranks* keep only the order of Lamport timestamps: 3 and 7 become 1
and 2. A *hull* joins two ranges of times: 10..20 and 25..30 become 10..30. Both may add runs, but lose none. So a
property that holds under them is proved, and anything else is left to the *exact* search, which merges nothing and
supplies every reported run. `proofs` alternates the two with growing budgets of states, in the order that `proof_order`
gives. Such a proof can afford further approximations:

- `timed_pruning` drops the values and messages of a timed system that can have no more effect.
- `tie_breaks` uses symmetry although IDs are ordered, if their order only decides between equal timestamps.
- `eager_deliveries` uses partial-order reduction where z3 shows that two deliveries commute.

The last two rest on assumptions, such as that no process sends to itself. The search checks these in every step, and
abandons the proof if one fails.
"""
