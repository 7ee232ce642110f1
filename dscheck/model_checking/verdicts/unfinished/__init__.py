"""Advice for a search that a limit or Ctrl-C has stopped.

advice              selects the notes and the next step
causes              what makes the state space large, with ever looser bounds on it
chosen_values       the constants that a chosen integer meets, which its bounds keep
model_limits        the constants and fault budgets that can be lowered without removing a process
fixed_sizes         the smaller instances that are wrong from the start
counters            the numbers that keep growing, and the constraints on them
bounds              the spec with such bounds pasted in, which `pipeline.trial` checks
rewrites            cheaper spellings, which may change the meaning
savings             the short searches that show whether such a change helps
obstacles           what prevents a reduction
proof_advice        whether a proof for every size decides the invariants
smaller_instance    the command that checks fewer processes
thresholds          the numbers that are compared with a count of processes
initial_states      fewer initial states by symmetry, the limit on them, and the choices that multiply them
syntax_queries      small questions about expressions
"""
