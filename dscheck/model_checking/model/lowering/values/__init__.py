"""Lowers the expressions of the spec. Start with `expressions`, and with `calls` for the built-in functions.

An operator that the IR lacks is built from simpler ones, in `sets`, `powers`, `time_arithmetic`, `enum_order` or
`enabled`. `repeated_calls` evaluates equal calls once. Three modules only inspect expressions: `symmetry_whitelist`
decides whether they are symmetric, and `rounding` and `rounded_quotients` list what was rounded.
"""
