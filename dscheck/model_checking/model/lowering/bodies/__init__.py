"""Lowers the statements of a step to effects, and those of a function to one expression. Start with `statements`.

It delegates to `assignments`, `probabilistic_choice`, `events`, `starts` for timers, and `linearizability` for `invoke`
and `respond`, whose monitor uses `built_in_objects`. `search_coverage` keeps the branches of a rewritten loop testable.

A local that is assigned under `if` becomes a conditional expression (`cell_elimination`). One that is assigned in a
loop becomes a hidden variable, which is cleared between steps (`locals`). `functions` and the modules named
`function_*` unroll the loops of a function instead, because a guard cannot write variables.
"""
