"""Translates the constructs of the spec language into variables, rules and formulas.

Sorting, functions and local variables add nothing to the transition system, so no engine or analysis can overlook them.
The type checker has expanded `sorted` into simpler expressions, and `language.shorthands` has rewritten `break`,
methods, plain locals and functions with effects. Here, `enum_order` compares the values of an ordered enum as integers,
and `functions` turns a call into one expression with its loops unrolled. A local variable that is assigned under `if`
becomes a conditional expression (`cell_elimination`). One that is assigned in a loop becomes a hidden variable, which
is cleared between steps (`locals`).
"""
