"""The variables that represent a feature throughout the lowering, with the formulas that read and change them.

`byzantine` records who is honest and what is signed, `happens_before` what each process knows of the latest events, and
`deadlines` when timers and messages are due. A module belongs here if it needs no lowered expression of the spec, so
that every part above can use it.
"""
