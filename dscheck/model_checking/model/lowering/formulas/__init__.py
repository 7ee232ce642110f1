"""Derives formulas and effects from those that are already lowered. Nothing here translates a construct of the spec.

`failure_conditions` says where an expression fails. `preconditions` derives the guard of a body, with `forward_runs` as
its fallback, and `paths` splits a body by whether it runs an effect. `flattening` combines many collections, and
`embedding` turns the steps of another spec into expressions.
"""
