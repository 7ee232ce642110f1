"""`dscheck check`: everything that decides the properties of a spec.

    checked spec ── model ──> transition system ── search, engines ──> exploration ── verdicts ──> result

`pipeline` drives these stages; start reading at `run_check` in `pipeline.check`. `semantics` defines what the engines
must compute. `tla`, `schedules`, and `parameterized`, `sat_proofs`, `probabilistic` and `native.partitioned` in
`engines`, are optional parts with few callers, which you can skip.
"""
