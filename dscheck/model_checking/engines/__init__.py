"""Search engines, state-space reductions, and the strategy that chooses among them.

The input is a lowered `System`, and the output is an `Exploration`: an outcome for each property, the runs that show
violations, and statistics. Whether that meets the expectation of a check is decided in `verdicts`.

For example, a check of five symmetric nodes first gets a small search without reductions. If that does not finish,
`strategy.restarts` adds symmetry reduction and searches again. The reduction transforms the problem, `registry` runs
the native engine on it, and the reduction *lifts* the result, that is, translates it back to the original system.

Read in this order:

    request                 the description of one search
    registry                the three engines, and the fallback from C to Python
    interpreter             the simplest engine; `generated` and `native` compute the same, only faster
    reductions.interface    what a reduction may assume, and what it must guarantee
    strategy                which searches a check runs, and in which order
    thresholds              the sizes at which it moves from one search to the next

`parameterized`, `sat_proofs` and `probabilistic` are optional, and each has only a few callers. They prove invariants
for every number of processes, prove those of one instance with a SAT solver, and compute probabilities.

A change must keep these invariants:

- Every engine agrees with the reference semantics. An engine that cannot handle a system raises `Refused`.
- A lifted outcome is either unknown or that of the unreduced search, and a lifted run is a run of the original system.
- A search that adds runs can only prove a property, and a guided search can only refute one.
- A threshold changes how soon a result comes and whether its run is a shortest one, but never whether a property holds.
- When searches are combined with `merging`, what an earlier one has decided is kept.
- Engines and reductions do not import `strategy`. They know it only through their `Request`.
"""
