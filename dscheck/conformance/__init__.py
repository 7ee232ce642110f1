"""Trace validation: checks that a recorded trace is a behaviour of a spec.

Start reading at `checker`. The `search` matches each line with a step of the spec, and caches which steps fit a line in
a given state. A zone inside that state would make the cache useless. So for `--durations`, the spec is lowered without
time, and only reports each start of a timer. `timed` keeps the zone beside the state, and can then also relax one bound
at a time, to find the one that explains a rejection.

If a log does not fit, `rejections` chooses the event to blame, the kind of the finding and its core. A rejection is not
final: the checker then tries other interpretations of the log, such as that some steps were not printed, and those
choices decide which ones. So a change there can change a verdict. `explaining` only supplies words and the diagram.

In the data of a finding, `compared` counts the compared values, `inferred_steps` the steps without a line, and
`refused` lists the steps that were tried for a rejected line. For a stuck run, `nodes` and `open` say who waits for
what, and `mid_step` whether a node has stopped between the sends of one step.
"""
