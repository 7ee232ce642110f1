"""Translates the constructs of the spec language into variables, rules and formulas.

Channels, timers, faults, functions and locals add nothing to the transition system, so no engine or analysis can
overlook them. For example, `on Ping from p: send Pong to p` becomes a rule whose guard finds a `Ping` in the variable
of one channel, and whose effects remove it and add a `Pong` to the variable of another.

`model.lower` calls the parts in order. Each imports only from those below it:

    fairness          attaches obligations to the finished rules
    timed             adds real time and physical clocks to the rules
    properties        invariants, liveness, refinement and quiescence
    steps             actions, timeouts, deliveries and faults, as rules
    bodies            statements, locals and functions
    network           channels, persistent messages and fault budgets
    values            expressions and built-in functions
    encodings         the variables for Byzantine faults, happens-before and deadlines
    formulas          derives IR from IR, such as the guard of a body
    context           `Lowering`, the state that all parts share
    scope             the names in scope, and fresh names
    event_tracking    which events the state must remember

Begin with `context`, then follow an action through `steps.rules`, `bodies.statements` and `values.expressions`.

Much never arrives here. The type checker has expanded `sorted` into simpler expressions, and `language.shorthands` has
rewritten `break`, methods, plain locals and functions with effects.

A change must keep these invariants:

- A step whose body would fail stays enabled, so that the search reports the failure; see `formulas.preconditions`.
- A name that the lowering binds cannot capture one of the spec; see `scope`.
- Symmetry reduction applies only to constructs that `values.symmetry_whitelist` accepts.

All engines share the lowering, so comparing them cannot reveal an error in it. Test it against the interpreter in
`tests/support/oracles/interpreter` or the TLA+ export, which both work from the syntax tree.
"""
