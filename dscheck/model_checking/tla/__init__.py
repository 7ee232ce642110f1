"""Export to TLA+, and the comparison of dscheck's verdicts with TLC's.

The export translates the type-checked syntax tree. It shares only the resolution of a check's settings with the
lowering in `model`, so TLC gives an independent second opinion. Start reading at `export.export_check`.

    process Node[N], var x              Node == 0..(N - 1), x[self]
    action a(p in S), on M              Node_a(self, p), Node_on_M(msg)
    a message                           [from, to, body], in a bag, a queue per FIFO channel, or a set if it is `kept`
    types, run-time errors, deadlock    the invariants TypeOK, NoFailure and NoDeadlock

Drift multiplies the ticks of a timed check: 0.5 needs 3 for each unit of time, and 0.01 needs 9,999. In an unordered
network, fairness has one condition for each possible message, and TLC takes time exponential in the number of strong
ones. With liveness, it warns about the constraint `Running`, which only removes the successors of failed steps.
"""
