"""The front end of the specification language: parser, type checker, diagnostics and formatter.

`analysis.read_spec` turns source text into a `CheckedSpec`, or raises a `SpecError`. The model, the TLA+ export and the
comparison of logs with a spec all start from that result. `rules` reads rule files, which share the grammar.

Most of the package reduces a convenient language to a small core. Take `if voted is None: votes.add(q)`:

1. `parser` builds a tree of `syntax` nodes, each with the span of its text.
2. `spellings` rewrites Python's spellings, here the condition to `voted == none`.
3. `shorthands` rewrites abbreviations, here the method call to an assignment to `votes`.
4. `declarations` collects the names, and `typechecking` resolves and types every expression. The bodies are checked in
   rounds, because the type of a sender `q` depends on who sends the message; see `message_flow`.
5. If there is no error, `pitfalls` warns about text that probably does not mean what its author thinks.

Read `syntax` first, then `checked` for the result, and then `analyse` in `analysis`, which calls every pass in order.
`grammar`, `syntax_errors` and `formatting` can each be read alone. `blocks` checks schedules and timing blocks.

A change must keep these invariants:

- A rewritten node has the span of the text that it stands for, so that diagnostics point to what the user wrote. A name
  that a rewrite introduces occurs nowhere in the spec.
- Syntax nodes are immutable. What the analysis learns is in `checked.Tables`, keyed by `id(node)`, so a node must stay
  alive as long as its tables, and must not be shared between two contexts.
- Types do not depend on the values of constants. One `CheckedSpec` is cached, and serves all checks of a file.
- A pass reports an error to `Findings` and continues, so that one run shows all independent errors.
- Each error code has a page in `errors`, whose examples run as tests.
- A new keyword is soft, which means that a spec may still use it as a name; see `keywords`.
"""
