"""The intermediate representation (IR), a transition system, and the lowering from a checked spec to it.

`plans` resolves the settings of each check, and `lower` builds its `System`. Each ordered pair of processes has its own
channel, so that a fault can clear whole variables.

Integer ranges are not static types. A check may change the `N` in `0..N`, so the lowering computes intervals per check,
and inserts a run-time check only where one does not fit.

Real time is a value in the state. The *zone* is an ordinary variable, which holds a difference-bound matrix: bounds
such as `x - y <= 5` between points in time. `lowering.timed.real_time` extends the lowered rules to update it, with the
operators of `semantics.zones`. A process that reads a physical clock gets no number, but a reference to one of those
points; see `physical_time`. Comparing two readings, as in `now < expiry`, splits the state: one successor adds that
bound to its zone, and the other adds the opposite. A reading of a monotonic clock is stored as the real time at which
the clock shows it.

To stay finite and small, the search widens and merges zones, which can add impossible runs. So `timing.runs` confirms
each reported run by finding exact times for it.
"""
