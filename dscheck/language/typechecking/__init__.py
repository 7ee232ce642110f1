"""Bidirectional type checking of expressions and statements.

Two functions call each other. `ctx.infer(node, expected)` computes the type of an expression, and uses `expected` only
as a hint for literals. `expectations.check(ctx, node, want)` also reports an error if that type does not fit.

Take `acks = {}`, where `acks` is a set of nodes. The literal has no element type of its own, so `check` passes the type
of `acks` down as the hint. In `mode == idle` neither side is known first, so both are inferred, and `literal_widening`
then gives `idle` the type of `mode`.

Read in this order:

    scopes, types           in the parent package: the `Context` that every rule takes, and the types
    type_rules              when one type fits another
    expressions             dispatches each kind of expression to the module with its rule
    expectations            `check`, and the unwrapping of optional values
    statements              the same for statements
    derived_forms           how `abs(x)` and most of Python's functions are expanded into other expressions

`commuting` and `aliases` are analyses rather than typing rules. They refuse a loop whose effect depends on the order of
process IDs, and a body whose meaning would differ in Python because an assignment copies here.

A change must keep these invariants:

- The results go into `ctx.tables`, and the tree is not modified. Later stages read these tables instead of inferring.
- An erroneous expression has the type `Unknown`, which fits everything, so that it causes no follow-on errors.
- A body may be checked several times: once in each round of `analysis`, and a function once for each combination of
  argument types. A trial check must use its own `Findings` and `Tables`, as `expectations.takes_hint` does.
- A derived form records its expansion in `Tables.core`. The expansion binds only fresh names, and calls functions only
  through `syntax.builtin_call`, so that no definition in the spec can change its meaning.
- An expression or loop that depends on the order of unordered process IDs is an error. Symmetry reduction needs that.
"""
