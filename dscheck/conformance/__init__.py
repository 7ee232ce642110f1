"""Trace validation: checks that a recorded trace is a behaviour of a spec.

Start reading at `checker`. The `search` matches each line with a step of the spec, and caches which steps fit a line in
a given state. A zone inside that state would make the cache useless. So for `--durations`, the spec is lowered without
time, and only reports each start of a timer. `timed` keeps the zone beside the state, and can then also relax one bound
at a time, to find the one that explains a rejection.

A log that does not fit is explained after the search, in `explaining`. There, `near_misses` says why each step of the
spec does not match the rejected line, `refusals` chooses the nearest and writes the headline, and `causes` finds the
lines that set its variables. A rejection is not final: the checker then tries other interpretations of the log, such as
that some steps were not printed. The finding's kind and its rejected event (`data.event`) decide which ones, so
changing those two fields can change a verdict.
"""
